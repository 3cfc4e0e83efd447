#include "tools/cli/shell/words.h"

#include <CLI/Option.hpp>
#include <algorithm>
#include <iterator>
#include <utility>

#include "tools/cli/common/command_tree.h"
#include "tools/cli/completion/completion.h"

namespace henge::cli {
namespace {

constexpr const char* kOwnCommands[] = {"help", "exit"};  // of the shell

struct Split {
  std::vector<std::string> words;
  bool in_quotes = false;  // at the end
  bool in_word = false;    // likewise: the last word may go on
};

Split SplitLine(std::string_view line, Backslashes backslashes = Backslashes::kDropped) {
  Split split;
  char quote = '\0';
  for (size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    const bool space = c == ' ' || c == '\t';
    if (quote == '\0' && space) {
      split.in_word = false;
      continue;
    }
    if (!split.in_word) {
      if (c == '#') break;
      split.words.emplace_back();
      split.in_word = true;
    }
    const char next = i + 1 < line.size() ? line[i + 1] : '\0';
    if (quote != '\0' && c == quote) {
      quote = '\0';
    } else if (quote == '\0' && (c == '\'' || c == '"')) {
      quote = c;
    } else if (c == '\\' && next != '\0' && (quote == '\0' || (quote == '"' && (next == '"' || next == '\\')))) {
      if (backslashes == Backslashes::kKept) split.words.back() += c;
      split.words.back() += next;
      ++i;
    } else {
      split.words.back() += c;
    }
  }
  split.in_quotes = quote != '\0';
  return split;
}

std::vector<std::string> OptionsOf(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::Option* option : ShownOptions(app)) {
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  return names;
}

const CLI::Option* FindOption(const CLI::App* app, const std::string& name) {
  return app == nullptr || !name.starts_with('-') ? nullptr : app->get_option_no_throw(name);
}

bool TakesValue(const CLI::Option* option) { return option != nullptr && option->get_items_expected_max() > 0; }

std::vector<const CLI::Option*> PositionalsOf(const CLI::App& command) {
  return command.get_options([](const CLI::Option* option) { return option->get_positional(); });
}

std::vector<std::string> CommandNames(const CLI::App& app) {
  std::vector<std::string> names;
  if (app.get_parent() == nullptr) names.assign(std::begin(kOwnCommands), std::end(kOwnCommands));
  for (const CLI::App* command : SubcommandsOf(app)) names.push_back(command->get_name());
  return names;
}

// All words that may stand after `before`, whatever they begin with.
std::vector<std::string> Following(const CLI::App& app, const std::vector<std::string>& before, bool wants_option,
                                   const std::function<std::vector<std::string>()>& buckets) {
  const CLI::App* command = nullptr;
  const CLI::Option* awaits = nullptr;  // the option whose value comes next
  size_t positionals = 0;
  for (const std::string& word : before) {
    if (std::exchange(awaits, nullptr) != nullptr) continue;
    if (word.starts_with('-')) {
      const CLI::Option* option = FindOption(command, word);
      if (option == nullptr) option = FindOption(&app, word);
      if (TakesValue(option)) awaits = option;
    } else if (command == nullptr || !SubcommandsOf(*command).empty()) {
      if (command == nullptr && word == kOwnCommands[0]) continue;
      command = FindSubcommand(command == nullptr ? app : *command, word);
      if (command == nullptr) return {};
    } else {
      ++positionals;
    }
  }
  if (awaits != nullptr) return awaits->check_lname("bucket") ? buckets() : ChoicesOf(*awaits);
  if (wants_option) {
    std::vector<std::string> options = command == nullptr ? std::vector<std::string>() : OptionsOf(*command);
    for (std::string& common : OptionsOf(app)) options.push_back(std::move(common));
    return options;
  }
  if (command == nullptr) return CommandNames(app);
  if (!SubcommandsOf(*command).empty()) return CommandNames(*command);
  const std::string path = PathOfCommand(*command);
  if ((path == "bucket set" || path == "bucket drop") && positionals == 0) return buckets();
  const std::vector<const CLI::Option*> wanted = PositionalsOf(*command);
  return positionals < wanted.size() ? ChoicesOf(*wanted[positionals]) : std::vector<std::string>();
}

}  // namespace

absl::StatusOr<std::vector<std::string>> SplitWords(std::string_view line, Backslashes backslashes) {
  Split split = SplitLine(line, backslashes);
  if (split.in_quotes) return absl::InvalidArgumentError("a quote has no end: write \\' or \\\" for a quote itself");
  return std::move(split.words);
}

std::vector<std::string> Completions(const CLI::App& app, std::string_view line,
                                     const std::function<std::vector<std::string>()>& buckets,
                                     std::string* unfinished) {
  Split split = SplitLine(line);
  unfinished->clear();
  if (split.in_word) {
    *unfinished = std::move(split.words.back());
    split.words.pop_back();
  }
  std::vector<std::string> words = Following(app, split.words, unfinished->starts_with('-'), buckets);
  std::erase_if(words, [unfinished](const std::string& word) { return !word.starts_with(*unfinished); });
  std::sort(words.begin(), words.end());
  words.erase(std::unique(words.begin(), words.end()), words.end());
  return words;
}

}  // namespace henge::cli
