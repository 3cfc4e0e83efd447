// The subcommands of `henge cluster` that plan and move the data.
#pragma once

#include "tools/bench/command_line.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

void DeclareTopologyCommands(CLI::App& cluster, Action& chosen);

}  // namespace henge::cli
