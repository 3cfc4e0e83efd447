#include "tools/cli/common/command_tree.h"
#include "absl/strings/str_cat.h"

#include <CLI/App.hpp>
#include <utility>

namespace henge::cli {

CLI::App& AddCommandGroup(CLI::App& app, const std::string& name, const std::string& description) {
  return *app.add_subcommand(name, description)->require_subcommand(1);
}

CLI::App& AddSubcommand(CLI::App& group, const std::string& name, const std::string& description, Action& chosen,
                        Action action) {
  return *group.add_subcommand(name, description)->callback([&chosen, action = std::move(action)] { chosen = action; });
}

std::vector<const CLI::App*> SubcommandsOf(const CLI::App& command) {
  return command.get_subcommands([](const CLI::App* sub) { return !sub->get_name().empty(); });
}

const CLI::App* FindSubcommand(const CLI::App& command, const std::string& name) {
  for (const CLI::App* sub : SubcommandsOf(command)) {
    if (sub->get_name() == name) return sub;
  }
  return nullptr;
}

const CLI::App& ParsedCommand(const CLI::App& app) {
  const std::vector<CLI::App*> parsed = app.get_subcommands();
  return parsed.empty() ? app : ParsedCommand(*parsed[0]);
}

std::string PathOfCommand(const CLI::App& command) {
  if (command.get_parent() == nullptr) return "";
  const std::string outer = PathOfCommand(*command.get_parent());
  return outer.empty() ? command.get_name() : outer + " " + command.get_name();
}

std::string UsageOfCommand(const CLI::App& command) {
  std::string usage = absl::StrCat("henge ", PathOfCommand(command), SubcommandsOf(command).empty() ? "" : " COMMAND");
  for (const CLI::Option* option : ShownOptions(command)) {
    if (!option->get_positional()) continue;
    const char* more = option->get_expected_max() > 1 ? "..." : "";
    absl::StrAppend(&usage, option->get_required() ? " " : " [", option->get_name(), more,
                    option->get_required() ? "" : "]");
  }
  return usage;
}

std::vector<const CLI::Option*> ShownOptions(const CLI::App& command) {
  return command.get_options([](const CLI::Option* option) { return !option->get_group().empty(); });
}

}  // namespace henge::cli
