// The life of the henged process, from checked settings to its exit status.
#pragma once

#include <functional>

#include "absl/status/statusor.h"
#include "node/config/node_config.h"
#include "platform/os/ready_file.h"

namespace henge {

// Serves until SIGTERM, SIGINT or a failure of the store; `ready` is there meanwhile. 0: ended as asked; 1: could not
// start, or failed. Call it before any other thread is started. `read_settings` returns, on any thread, what a new
// start would get.
int RunNode(const NodeConfig& config, ReadyFile& ready, const std::function<absl::StatusOr<Settings>()>& read_settings);

}  // namespace henge
