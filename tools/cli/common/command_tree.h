// Commands with subcommands, such as 'cluster commit': how they are declared, and how help and completion walk them.
#pragma once

#include <string>
#include <vector>

#include "tools/bench/command_line.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

// A command that only holds subcommands.
CLI::App& AddCommandGroup(CLI::App& app, const std::string& name, const std::string& description);
// Parsing it sets `chosen`, which must outlive `group`, to `action`.
CLI::App& AddSubcommand(CLI::App& group, const std::string& name, const std::string& description, Action& chosen,
                        Action action);

std::vector<const CLI::App*> SubcommandsOf(const CLI::App& command);
// Null if there is none.
const CLI::App* FindSubcommand(const CLI::App& command, const std::string& name);
// The innermost command that `app` has parsed; `app` itself if there is none.
const CLI::App& ParsedCommand(const CLI::App& app);
// "cluster commit"; empty for the program itself.
std::string PathOfCommand(const CLI::App& command);
// "henge cluster weight NAME WEIGHT".
std::string UsageOfCommand(const CLI::App& command);
// Those that the help shows, with the positional arguments.
std::vector<const CLI::Option*> ShownOptions(const CLI::App& command);

}  // namespace henge::cli
