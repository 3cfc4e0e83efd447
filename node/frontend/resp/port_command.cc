#include "node/frontend/resp/port_command.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/base/text.h"
#include "redis/arguments.h"

namespace henge {
namespace {

constexpr size_t kCommandNameBytesMax = 48;

constexpr std::pair<std::string_view, std::span<const PortCommand> (*)()> kPortGroups[] = {
    {"connection", ConnectionPortCommands}, {"connection", ClientPortCommands},
    {"connection", TrackingPortCommands},   {"transactions", TransactionPortCommands},
    {"scripting", ScriptPortCommands},      {"pubsub", PubsubPortCommands},
    {"server", ServerPortCommands},         {"server", InfoPortCommands},
    {"server", ConfigPortCommands},         {"server", TablePortCommands},
    {"server", ObserverPortCommands},       {"cluster", ClusterPortCommands},
    {"sentinel", SentinelPortCommands},
};

std::string TableCell(std::string_view text) { return absl::StrReplaceAll(AbslText(text), {{"|", "\\|"}}); }

}  // namespace

bool KnownCommand::HasFlag(std::string_view flag) const { return std::ranges::find(flags, flag) != flags.end(); }

std::string KnownCommand::Usage() const {
  return absl::StrCat(absl::StrReplaceAll(absl::AsciiStrToUpper(AbslText(spec.name)), {{"|", " "}}),
                      spec.arguments.empty() ? "" : " ", AbslText(spec.arguments));
}

PortCommandTable::PortCommandTable() {
  for (const auto& [group, rows] : kPortGroups) {
    for (const PortCommand& row : rows()) Add(row.spec, group, row.handler, row.traits);
  }
  for (const CommandGroup& group : KeyCommandGroups()) {
    for (const CommandSpec* spec : group.commands) {
      // If both the port and the sequencers implement a command, the port's version takes precedence. For example,
      // sequencers also have a PING, for scripts.
      if (Named(spec->name) == nullptr) Add(*spec, group.name, nullptr, 0);
    }
  }
}

void PortCommandTable::Add(const CommandSpec& spec, std::string_view group, PortHandler handler, unsigned traits) {
  KnownCommand& added = all_.emplace_back(KnownCommand{spec, group, all_.size(), handler, traits});
  for (const absl::string_view flag : absl::StrSplit(AbslText(spec.flags), ' ', absl::SkipEmpty())) {
    added.flags.push_back(StdText(flag));
  }
  by_name_[AbslText(spec.name)] = &added;
  if (added.is_subcommand()) {
    by_name_.at(AbslText(spec.name.substr(0, spec.name.find('|'))))->subcommands.push_back(&added);
  }
}

const KnownCommand* PortCommandTable::Named(std::string_view name) const {
  std::array<char, kCommandNameBytesMax> lower{};
  if (name.size() > lower.size()) return nullptr;
  std::ranges::transform(name, lower.begin(), [](unsigned char c) { return absl::ascii_tolower(c); });
  const auto at = by_name_.find(absl::string_view(lower.data(), name.size()));
  return at == by_name_.end() ? nullptr : at->second;
}

const KnownCommand* PortCommandTable::Resolve(const CommandWords& words, std::string* error) const {
  HENGE_CHECK(!words.empty());
  const KnownCommand* command = Named(words[0]);
  if (command != nullptr && command->is_subcommand()) command = nullptr;
  if (command != nullptr && !command->subcommands.empty() && words.size() > 1) {
    command = Named(absl::StrCat(words[0], "|", words[1].substr(0, kCommandNameBytesMax)));
    if (command == nullptr) {
      *error = UnknownSubcommand(words);
      return nullptr;
    }
  }
  if (auto wrong = CheckWords(command == nullptr ? nullptr : &command->spec, words)) *error = *std::move(wrong);
  return command;
}

std::string RedisCommandsPage() {
  const PortCommandTable table;
  std::map<std::string_view, std::map<std::string_view, const KnownCommand*>> groups;
  for (const KnownCommand& command : table.all()) {
    const bool only_contains = command.handler == nullptr && !command.subcommands.empty();
    if (!only_contains && command.handler != AnswerHelp) groups[command.group][command.spec.name] = &command;
  }
  std::string page =
      "# Redis commands\n\n`scripts/dev/reference` writes this page from the tables of commands. Any other command "
      "gets an error.\n[redis-differences.md](redis-differences.md) lists the differences from Redis, and "
      "[security.md](../guide/security.md#the-redis-port) explains the roles.\n";
  for (const auto& [group, commands] : groups) {
    absl::StrAppend(&page, "\n## ", AbslText(group), "\n\n| Command | Role | Meaning |\n|---|---|---|\n");
    for (const auto& [name, command] : commands) {
      absl::StrAppend(&page, "| `", TableCell(command->Usage()), "` | ", AbslText(NameOf(command->spec.role)), " | ",
                      TableCell(command->spec.summary), " |\n");
    }
  }
  return page;
}

}  // namespace henge
