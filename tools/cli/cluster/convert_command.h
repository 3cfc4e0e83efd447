// `henge bucket convert`: changes how a typed bucket's keys are divided among partitions, while clients keep working.
#pragma once

#include <CLI/App.hpp>
#include <string>

#include "tools/cli/common/context.h"

namespace henge::cli {

// Adds the subcommand `convert` to `group`, which is the command "bucket".
void DeclareConvertCommand(CLI::App& group, Action& chosen);
void AddTabletsOption(CLI::App& command, std::string& tablets);

}  // namespace henge::cli
