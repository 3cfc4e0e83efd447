// Shell completion, generated from the command line's own description, so that the two always agree.
#pragma once

#include <string>
#include <vector>

#include "tools/bench/command_line.h"

namespace henge::cli {

// The values that an option or a positional argument takes, if they are few.
std::vector<std::string> ChoicesOf(const CLI::Option& option);
// With their dashes; none for a positional argument.
std::vector<std::string> DashedNames(const CLI::Option& option);

std::string BashCompletion(const CLI::App& app);
std::string ZshCompletion(const CLI::App& app);
std::string FishCompletion(const CLI::App& app);

}  // namespace henge::cli
