// The `henge` command: parses the command line and runs what it names.
#pragma once

#include <string>
#include <vector>

#include "tools/cli/common/exit_code.h"
#include "tools/cli/output/terminal.h"

namespace henge::cli {

// `arguments` don't contain the program's name.
ExitCode RunCli(const std::vector<std::string>& arguments, Terminal& terminal);

}  // namespace henge::cli
