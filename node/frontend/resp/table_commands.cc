// COMMAND and the HELP subcommands, which describe the command table to clients.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "core/base/text.h"
#include "node/frontend/resp/resp_session.h"
#include "redis/arguments.h"
#include "redis/glob.h"

namespace henge {
namespace {

// Bounds the names in one request, because each short name yields a long reply.
constexpr size_t kCommandsAskedMax = 1024;

using KnownCommands = std::vector<const KnownCommand*>;

// Returns the commands named from words[2] on, with null for an unknown name. Without names, returns all top-level
// commands.
KnownCommands CommandsNamed(const PortCommandTable& table, const CommandWords& words) {
  KnownCommands commands;
  for (size_t i = 2; i < words.size(); ++i) commands.push_back(table.Named(words[i]));
  if (!commands.empty()) return commands;
  for (const KnownCommand& command : table.all()) {
    if (!command.is_subcommand()) commands.push_back(&command);
  }
  return commands;
}

std::vector<std::string> CategoriesOf(const KnownCommand& command) {
  std::vector<std::string> categories;
  if (command.HasFlag("readonly")) categories.emplace_back("@read");
  if (command.HasFlag("write")) categories.emplace_back("@write");
  if (command.spec.role == Role::kAdmin) categories.emplace_back("@admin");
  categories.push_back(absl::StrCat("@", AbslText(command.group)));
  categories.emplace_back(command.HasFlag("fast") ? "@fast" : "@slow");
  return categories;
}

void WriteKeySearch(ReplyWriter& out, const char* step, const char* type,
                    std::initializer_list<std::pair<const char*, int>> fields) {
  out.Bulk(step);
  out.Map(2);
  for (const char* text : {"type", type, "spec"}) out.Bulk(text);
  out.Map(fields.size());
  for (const auto& [name, value] : fields) {
    out.Bulk(name);
    out.Integer(value);
  }
}

void WriteKeySpecs(ReplyWriter& out, const KnownCommand& command) {
  const KeyPlaces& keys = command.spec.keys;
  const auto flags = [&] {
    out.Map(3);
    out.Bulk("flags");
    out.Set(1);
    const char* access = command.spec.role >= Role::kWrite ? "RW" : "RO";
    out.Simple(command.HasFlag("pubsub") ? "not_key" : access);
  };
  const auto begin = [&](int index) {
    flags();
    WriteKeySearch(out, "begin_search", "index", {{"index", index}});
  };
  out.Set((keys.first != 0 ? 1 : 0) + (keys.counted_at != 0 ? 1 : 0) + (keys.find != nullptr ? 1 : 0));
  if (keys.first != 0) {
    begin(keys.first);
    const int last = keys.last < 0 ? keys.last : keys.last - keys.first;
    WriteKeySearch(out, "find_keys", "range", {{"lastkey", last}, {"keystep", keys.step}, {"limit", 0}});
  }
  if (keys.counted_at != 0) {
    begin(keys.counted_at);
    WriteKeySearch(out, "find_keys", "keynum", {{"keynumidx", 0}, {"firstkey", 1}, {"keystep", 1}});
  }
  if (keys.find != nullptr) {
    // A key spec of type "unknown" makes clients ask COMMAND GETKEYS.
    flags();
    for (const char* step : {"begin_search", "find_keys"}) WriteKeySearch(out, step, "unknown", {});
  }
}

// Writes the tips that tell a cluster client how to combine the nodes' replies. The plain port needs none, because any
// node answers for all keys there.
void WriteClusterTips(ReplyWriter& out, const CommandSpec& spec, bool at_cluster_port) {
  if (!at_cluster_port || !spec.Has(CommandSpec::kAllKeys)) return out.Set(0);
  std::vector<std::string_view> tips = {spec.name == "scan" ? "request_policy:special" : "request_policy:all_shards"};
  if (spec.name == "scan" || spec.name == "randomkey") tips.emplace_back("response_policy:special");
  if (spec.name == "dbsize") tips.emplace_back("response_policy:agg_sum");
  if (spec.role == Role::kWrite) tips.emplace_back("response_policy:all_succeeded");
  out.Set(tips.size());
  for (const std::string_view tip : tips) out.Bulk(tip);
}

void WriteCommandInfos(RespSession& session, const KnownCommands& commands) {
  ReplyWriter out = session.reply();
  out.Array(commands.size());
  for (const KnownCommand* command : commands) {
    if (command == nullptr) {
      out.Null();
      continue;
    }
    const CommandSpec& spec = command->spec;
    out.Array(10);
    out.Bulk(spec.name);
    out.Integer(spec.arity);
    out.Set(command->flags.size());
    for (const std::string_view flag : command->flags) out.Simple(flag);
    for (const int place : {spec.keys.first, spec.keys.last, spec.keys.step}) out.Integer(place);
    const std::vector<std::string> categories = CategoriesOf(*command);
    out.Set(categories.size());
    for (const std::string& category : categories) out.Simple(category);
    WriteClusterTips(out, spec, session.at_cluster_port());
    WriteKeySpecs(out, *command);
    WriteCommandInfos(session, command->subcommands);
  }
}

void WriteCommandDocs(RespSession& session, const KnownCommands& commands) {
  ReplyWriter out = session.reply();
  out.Map(commands.size() - static_cast<size_t>(std::ranges::count(commands, nullptr)));
  for (const KnownCommand* command : commands) {
    if (command == nullptr) continue;
    const CommandSpec& spec = command->spec;
    out.Bulk(spec.name);
    out.Map(2 + (spec.arguments.empty() ? 0 : 1) + (command->subcommands.empty() ? 0 : 1));
    out.Bulk("summary");
    out.Bulk(spec.summary);
    out.Bulk("group");
    out.Bulk(command->group);
    // The whole syntax is reported as a single argument, whose name redis-cli shows as its hint.
    if (!spec.arguments.empty()) {
      out.Bulk("arguments");
      out.Array(1);
      out.Map(2);
      out.Bulk("name");
      out.Bulk(spec.arguments);
      out.Bulk("type");
      out.Bulk("string");
    }
    if (command->subcommands.empty()) continue;
    out.Bulk("subcommands");
    WriteCommandDocs(session, command->subcommands);
  }
}

template <void (*kWrite)(RespSession&, const KnownCommands&)>
void AnswerAboutCommands(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  if (words.size() > 2 + kCommandsAskedMax) return out.Error("ERR too many names: give none to get all commands");
  kWrite(session, CommandsNamed(session.port().table, words));
}

void AnswerCommandCount(RespSession& session, CommandWords& words) {
  session.reply().Integer(std::ssize(CommandsNamed(session.port().table, words)));
}

void AnswerCommandList(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  const auto filters = [&words](std::string_view by) {
    return words.size() == 5 && IsWord(words[2], "filterby") && IsWord(words[3], by);
  };
  if (words.size() > 2 && !filters("pattern") && !filters("aclcat") && !filters("module"))
    return out.Error(kSyntaxError);
  absl::AsciiStrToLower(&words.back());
  const std::string category = absl::StrCat("@", words.back());
  Glob glob(words.back());
  std::vector<std::string_view> names;
  for (const KnownCommand& command : session.port().table.all()) {
    if (words.size() == 2 || (filters("pattern") && glob.Matches(command.spec.name)) ||
        (filters("aclcat") && std::ranges::count(CategoriesOf(command), category) > 0)) {
      names.push_back(command.spec.name);
    }
  }
  if (glob.too_costly()) return out.Error(kGlobTooCostly);
  out.Array(names.size());
  for (const std::string_view name : names) out.Bulk(name);
}

// The flags follow from the command's role, so a key that a writing command only reads is reported as written too.
void WriteKeyFlags(ReplyWriter& out, const CommandSpec& spec) {
  const bool writes = spec.role >= Role::kWrite;
  out.Set(writes ? 3 : 2);
  out.Simple(writes ? "RW" : "RO");
  out.Simple("access");
  if (writes) out.Simple("update");
}

template <bool kWithFlags>
void AnswerCommandGetKeys(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  words.erase(words.begin(), words.begin() + 2);
  std::string error;
  const KnownCommand* command = session.port().table.Resolve(words, &error);
  if (command == nullptr) return out.Error("ERR Invalid command specified");
  const KeyPlaces& places = command->spec.keys;
  if (places.first == 0 && places.counted_at == 0 && places.find == nullptr) {
    return out.Error("ERR The command has no key arguments");
  }
  if (!error.empty()) return out.Error("ERR Invalid number of arguments specified for command");
  std::vector<std::string_view> keys;
  AppendKeys(command->spec, words, &keys);
  out.Array(keys.size());
  for (const std::string_view key : keys) {
    if (kWithFlags) out.Array(2);
    out.Bulk(key);
    if (kWithFlags) WriteKeyFlags(out, command->spec);
  }
}

// clang-format off
constexpr PortCommand kTableRows[] = {
    {{"command", -1, "loading", {}, Role::kNone, "", "The arity, flags and keys of all commands."},
     AnswerAboutCommands<WriteCommandInfos>},
    {{"command|info", -2, "loading", {}, Role::kNone, "[name ...]", "The arity, flags and keys of these commands."},
     AnswerAboutCommands<WriteCommandInfos>},
    {{"command|docs", -2, "loading", {}, Role::kNone, "[name ...]", "The arguments and meaning of these commands."},
     AnswerAboutCommands<WriteCommandDocs>},
    {{"command|count", 2, "loading", {}, Role::kNone, "", "Counts the commands."}, AnswerCommandCount},
    {{"command|list", -2, "loading", {}, Role::kNone, "[FILTERBY PATTERN|ACLCAT|MODULE value]",
      "The names of the commands and subcommands."}, AnswerCommandList},
    {{"command|getkeys", -3, "loading", {}, Role::kNone, "command [argument ...]", "The keys among these words."},
     AnswerCommandGetKeys<false>},
    {{"command|getkeysandflags", -3, "loading", {}, Role::kNone, "command [argument ...]",
      "The same, and for all of them whether the command may write."}, AnswerCommandGetKeys<true>},
    HelpRow("command|help"),
};
// clang-format on

}  // namespace

void AnswerHelp(RespSession& session, CommandWords& words) {
  const KnownCommand& container = *session.port().table.Named(words[0]);
  ReplyWriter out = session.reply();
  out.Array(1 + 2 * container.subcommands.size());
  out.Simple(container.spec.summary);
  for (const KnownCommand* command : container.subcommands) {
    out.Simple(command->Usage());
    out.Simple(absl::StrCat("    ", AbslText(command->spec.summary)));
  }
}

std::span<const PortCommand> TablePortCommands() { return kTableRows; }

}  // namespace henge
