// The options that each command uses, and what becomes of the others.
//
// Scripts pass the same common options to every command, and earlier releases took further options without a use. So
// a command ignores those, and says so. It refuses an option if going on without it could do harm, as with --dry-run.
#pragma once

#include <string>
#include <vector>

#include "tools/bench/command_line.h"

namespace henge::cli {

// Why the command that `app` has parsed refuses one of the given options. Empty if it doesn't. `output` is "auto" if
// none was asked for.
std::string MisusedOption(const CLI::App& app, const std::string& output);

// A note for each given option that this command ignores.
std::vector<std::string> IgnoredOptions(const CLI::App& app, const std::string& output);

// Lets each group of commands take the options of all its subcommands, hidden. So one that is given to another
// subcommand is ignored or refused as above, and no mere error of the parser.
void AddOptionsOfSubcommands(CLI::App& app);

// Says at the end of each command's help which of the common options it takes.
void NameCommonOptions(CLI::App& app);

}  // namespace henge::cli
