// The manual page henge(1), from the same description of the command line as --help and completion.
#pragma once

#include <CLI/App.hpp>

#include <string>

namespace henge::cli {

std::string CommandManual(const CLI::App& app, const std::string& version);

}  // namespace henge::cli
