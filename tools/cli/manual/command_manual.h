// The manual page henge(1), from the same description of the command line as --help and completion.
#pragma once

#include <string>

#include "tools/bench/command_line.h"

namespace henge::cli {

std::string CommandManual(const CLI::App& app, const std::string& version);

}  // namespace henge::cli
