// Checks the settings that are paths for shell notation, such as ~ and $HOME. These functions read the file system.
//
// The node never expands such notation. Its meaning differs between a service, sudo and a login shell, and a node that
// looked in the wrong place would find no data. So such a path is refused, unless it exists under its literal name.
#pragma once

#include "absl/status/status.h"
#include "core/runtime/tracer.h"
#include "node/config/node_config.h"

namespace henge {

// Returns INVALID_ARGUMENT if a path setting contains shell notation and no such file or directory exists.
absl::Status CheckPathSettings(const NodeConfig& config);
// Warns of each path setting that contains a literal `~` or `$NAME`.
void WarnOfLiteralPaths(const NodeConfig& config, Tracer& log);

}  // namespace henge
