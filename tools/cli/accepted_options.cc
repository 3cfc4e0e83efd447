#include "tools/cli/accepted_options.h"

#include <CLI/App.hpp>
#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "tools/cli/common/command_tree.h"

namespace henge::cli {
namespace {

constexpr std::string_view kForKeys = "endpoint output consistency timeout bucket direct escaped";
constexpr std::string_view kForNodes = "endpoint output timeout";

// The common options that a command takes, by their long names, and the formats that it prints. A subcommand that
// differs from its group has a row of its own.
struct CommandRow {
  std::string_view name;
  std::string_view options = kForKeys;
  std::string_view formats = "table json";
  std::string_view refused = {};  // common options without which the command would work on other data than was meant
};
// Of each command without a row of its own, such as put.
constexpr CommandRow kUsualCommand{};
constexpr CommandRow kCommands[] = {
    {"get", kForKeys, "table json raw"},
    {"mget", kForKeys, "table json raw"},
    {"scan", kForKeys, "table json raw"},
    {"range", kForKeys, "table json raw"},
    {"incr", kForKeys, "table json raw"},
    {"redis", "endpoint output timeout bucket direct escaped", "table json raw"},
    {"watch", "endpoint output timeout bucket direct escaped"},
    {"lock", "endpoint output timeout bucket direct"},
    {"elect", "endpoint output timeout bucket direct"},
    {"export", kForKeys, "json"},
    {"import", "endpoint output consistency timeout bucket direct"},
    {"verify", "endpoint output consistency timeout bucket direct"},
    {"bench", "endpoint output consistency timeout bucket direct"},
    {"explain", "endpoint output timeout bucket escaped"},
    {"ring", "endpoint output timeout bucket escaped"},
    {"bucket", "endpoint output timeout direct"},
    {"bucket list", kForNodes, "table json raw"},
    {"bucket show", kForNodes},
    {"bucket share", kForNodes},
    {"bucket home", kForNodes},
    {"status", kForNodes},
    {"health", kForNodes},
    {"entropy", kForNodes},
    {"wait-converged", kForNodes},
    {"backup", kForNodes},
    {"backup restore", kForNodes, "table json", "bucket"},
    {"cluster", kForNodes},
    {"site", kForNodes},
    {"doctor", kForNodes},
    {"debug", kForNodes},
    {"top", "endpoint timeout", ""},
    {"demo", "output"},
    {"chaos", "endpoint output"},
    {"chaos list", "output"},
    {"chaos run", "output", "table json", "endpoint bucket"},
    {"chaos check", "output"},
    {"shell", "endpoint", "", "bucket consistency direct escaped"},
    {"pki", "output"},
    {"access", "output"},
    {"completion", "", ""},
};

// The options that other subcommands of their group ignore. They refuse all further ones.
constexpr std::pair<std::string_view, std::string_view> kIgnoredByOthers[] = {
    {"bucket", "yes conflict"}, {"backup", "yes"}, {"pki", "host client days"}};

// An option that has an effect only with another one, or only without it.
struct ConditionRow {
  std::string_view command;
  std::string_view option;
  std::string_view other;  // an option, or a format of the output
  bool with;
};
constexpr ConditionRow kConditions[] = {
    {"bench", "--clients", "--rate", false},
    {"bench", "--arrivals", "--rate", true},
    {"bench", "--in-flight-max", "--rate", true},
    {"bench", "--theta", "--pattern", true},
    {"bench", "--prefill-clients", "--no-prefill", false},
    {"status", "--peers", "json", false},
    {"entropy", "--partitions", "json", false},
};

bool Lists(std::string_view list, std::string_view word) {
  const std::vector<std::string> words = absl::StrSplit(AbslText(list), ' ');
  return std::find(words.begin(), words.end(), word) != words.end();
}

const CommandRow& RowOf(const CLI::App& command) {
  const std::string path = PathOfCommand(command);
  const auto* const row = std::ranges::find(kCommands, path, &CommandRow::name);
  if (row != std::end(kCommands)) return *row;
  return path == command.get_name() ? kUsualCommand : RowOf(*command.get_parent());
}

// The options of one command line that have no effect, each with the reason.
struct Unused {
  std::vector<std::string> ignored;
  std::vector<std::string> refused;

  void Add(bool refuses, std::string why) { (refuses ? refused : ignored).push_back(std::move(why)); }
};

// Those that `command` has passed on to its group.
void FindOptionsOfOthers(const CLI::App& command, Unused* unused) {
  const CLI::App& group = *command.get_parent();
  for (const CLI::Option* option : group.get_options()) {
    if (option->count() == 0) continue;
    const std::string& name = option->get_lnames()[0];
    if (name == "conflict" && command.get_name() == "set") {
      unused->Add(
          true,
          "a bucket's conflict policy is chosen when it is created, and never changes, so --conflict can't be set");
      continue;
    }
    std::vector<std::string> takers;
    for (const CLI::App* other : SubcommandsOf(group)) {
      if (other->get_option_no_throw("--" + name) != nullptr)
        takers.push_back(absl::StrCat("'", PathOfCommand(*other), "'"));
    }
    const bool ignored = std::any_of(std::begin(kIgnoredByOthers), std::end(kIgnoredByOthers), [&](const auto& row) {
      return row.first == group.get_name() && Lists(row.second, name);
    });
    unused->Add(!ignored, absl::StrCat("--", name, " belongs to ", absl::StrJoin(takers, ", ")));
  }
}

bool IsGiven(const CLI::App& command, std::string_view name) {
  const CLI::Option* option = command.get_option(std::string(name));
  return option->count() > 0 && (!name.starts_with("--no-") || option->results().back() == "false");
}

void FindUnmetConditions(const CLI::App& command, const std::string& output, Unused* unused) {
  for (const ConditionRow& row : kConditions) {
    if (row.command != PathOfCommand(command) || !IsGiven(command, row.option)) continue;
    const bool of_output = !row.other.starts_with("--");
    if ((of_output ? output == row.other : IsGiven(command, row.other)) == row.with) continue;
    unused->ignored.push_back(absl::StrCat(AbslText(row.option), " means nothing ", row.with ? "without " : "with ",
                                           of_output ? "-o " : "", AbslText(row.other)));
  }
}

Unused FindUnused(const CLI::App& app, const CLI::App& command, const std::string& output) {
  const std::string name = PathOfCommand(command);
  const CommandRow& row = RowOf(command);
  Unused unused;
  for (const CLI::Option* option : app.get_options()) {
    const std::string& word = option->get_lnames().empty() ? option->get_name() : option->get_lnames()[0];
    // Any node may ask its clients for a certificate or a token.
    const bool for_nodes = (word.starts_with("tls-") || word == "token-file") && Lists(row.options, "endpoint");
    if (option->count() == 0 || for_nodes || Lists(row.options, word)) continue;
    unused.Add(Lists(row.refused, word), absl::StrCat("--", word, " means nothing to '", name, "'"));
  }
  if (command.get_parent() != &app) FindOptionsOfOthers(command, &unused);
  FindUnmetConditions(command, output, &unused);
  if (output != "auto" && !row.formats.empty() && !Lists(row.formats, output)) {
    unused.ignored.push_back(absl::StrCat("-o ", output, " means nothing to '", name, "', which prints only ",
                                          absl::StrReplaceAll(AbslText(row.formats), {{" ", " or "}})));
  }
  return unused;
}

// An option of `app` or of its `command` that was given an empty text, or empty. That is most often a variable that a
// script could not set. Only options for any text may be empty, such as a value or a prefix.
std::string EmptyOption(const CLI::App& app, const CLI::App& command) {
  const auto is_empty = [](const CLI::Option* option) {
    const std::vector<std::string>& given = option->results();
    return std::any_of(given.begin(), given.end(), [](const std::string& text) { return text.empty(); });
  };
  for (const CLI::Option* option : app.get_options()) {
    if (is_empty(option)) return option->get_name();
  }
  for (const CLI::Option* option : command.get_options()) {
    if (option->get_type_name() != "TEXT" && is_empty(option)) return option->get_name();
  }
  return "";
}

}  // namespace

std::string MisusedOption(const CLI::App& app, const std::string& output) {
  if (app.get_subcommands().empty()) return "";
  const Unused unused = FindUnused(app, ParsedCommand(app), output);
  if (!unused.refused.empty()) return absl::StrCat(unused.refused.front(), ": leave it out");
  const std::string empty = EmptyOption(app, ParsedCommand(app));
  return empty.empty() ? "" : absl::StrCat(empty, " is empty: give it a value, or leave it out");
}

std::vector<std::string> IgnoredOptions(const CLI::App& app, const std::string& output) {
  if (app.get_subcommands().empty()) return {};
  std::vector<std::string> notes = FindUnused(app, ParsedCommand(app), output).ignored;
  for (std::string& note : notes) note += ": it is ignored";
  return notes;
}

void AddOptionsOfSubcommands(CLI::App& app) {
  for (CLI::App* group : app.get_subcommands(nullptr)) {
    for (const CLI::App* command : SubcommandsOf(*group)) {
      for (const CLI::Option* option : command->get_options()) {
        if (option->get_positional() || group->get_option_no_throw(option->get_name()) != nullptr) continue;
        const std::string name = option->get_name();
        (option->get_items_expected_max() > 0 ? group->add_option(name) : group->add_flag(name))->take_all()->group("");
      }
    }
  }
}

void NameCommonOptions(CLI::App& app) {
  for (CLI::App* command : app.get_subcommands(nullptr)) {
    NameCommonOptions(*command);
    const CommandRow& row = RowOf(*command);
    if (row.options.empty()) continue;
    const std::string own = command->get_footer();
    command->footer(absl::StrCat(own, own.empty() ? "" : "\n", "Also (see 'henge --help'): --",
                                 absl::StrReplaceAll(AbslText(row.options), {{" ", ", --"}})));
  }
}

}  // namespace henge::cli
