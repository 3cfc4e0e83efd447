// Declares commands with subcommands, such as 'cluster commit', and lets help and completion walk their tree.
#pragma once

#include <string>
#include <vector>

#include "tools/bench/command_line.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

// Adds a command that only holds subcommands.
CLI::App& AddCommandGroup(CLI::App& app, const std::string& name, const std::string& description);
// Adds a subcommand that, when parsed, sets `chosen` to `action`. `chosen` must outlive `group`.
CLI::App& AddSubcommand(CLI::App& group, const std::string& name, const std::string& description, Action& chosen,
                        Action action);

std::vector<const CLI::App*> SubcommandsOf(const CLI::App& command);
// Returns the subcommand called `name`, or null.
const CLI::App* FindSubcommand(const CLI::App& command, const std::string& name);
// Returns the innermost command that `app` has parsed, or `app` itself if it has parsed none.
const CLI::App& ParsedCommand(const CLI::App& app);
// Returns the command's path, such as "cluster commit". The path of the program itself is empty.
std::string PathOfCommand(const CLI::App& command);
// Returns a usage line such as "henge cluster weight NAME WEIGHT".
std::string UsageOfCommand(const CLI::App& command);
// Returns the options that the help shows, including positional arguments.
std::vector<const CLI::Option*> ShownOptions(const CLI::App& command);

}  // namespace henge::cli
