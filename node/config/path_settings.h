// The settings that are paths, and what becomes of a shell's notation in them. These look at the disk.
//
// Nothing replaces ~ or $HOME: they differ between a service, sudo and a login, and a node that looks elsewhere finds
// no data. So such a path is refused, unless it is there under that very name.
#pragma once

#include "absl/status/status.h"
#include "core/runtime/tracer.h"
#include "node/config/node_config.h"

namespace henge {

absl::Status CheckPathSettings(const NodeConfig& config);
// Names those that are there.
void WarnOfLiteralPaths(const NodeConfig& config, Tracer& log);

}  // namespace henge
