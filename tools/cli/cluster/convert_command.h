// bucket convert: changes the placement or the tablets of a typed bucket while clients work.
#pragma once

#include <CLI/App.hpp>
#include <string>

#include "tools/cli/common/context.h"

namespace henge::cli {

// Adds the subcommand `convert` to `group`, which is the command "bucket".
void DeclareConvertCommand(CLI::App& group, Action& chosen);
void AddTabletsOption(CLI::App& command, std::string& tablets);

}  // namespace henge::cli
