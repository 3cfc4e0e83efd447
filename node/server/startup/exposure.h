// Whether others could read and write all data without a certificate or a token.
#pragma once

#include "absl/status/statusor.h"
#include "core/runtime/tracer.h"
#include "node/config/node_config.h"

namespace henge {

// True if other machines reach a port that has no encryption or asks clients for nothing. The settings allow that, and
// the log says so. FAILED_PRECONDITION if they don't allow it.
absl::StatusOr<bool> IsExposed(const NodeConfig& config, Tracer& tracer);

}  // namespace henge
