#include "tools/cli/completion/completion.h"

#include <CLI/Option.hpp>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/common/commands.h"

namespace henge::cli {
namespace {

// An option, or a positional argument, as completion sees it.
struct Word {
  std::vector<std::string> names;    // with their dashes; none for a positional
  std::vector<std::string> choices;  // of its value, if they are few
  bool takes_value = false;
  bool takes_file = false;
  std::string description;
};

struct Command {
  std::string name;
  std::string description;
  std::vector<Word> options;
  std::vector<Word> positionals;
  std::vector<Command> commands;
};

Word WordOf(const CLI::Option& option) {
  Word word;
  word.names = DashedNames(option);
  word.choices = ChoicesOf(option);
  word.takes_value = option.get_items_expected_max() > 0;
  word.takes_file = option.get_type_name() == "FILE" || option.get_type_name() == "DIR";
  word.description = option.get_description();
  return word;
}

Command CommandOf(const CLI::App& app) {
  Command command;
  command.name = app.get_name();
  command.description = app.get_description();
  for (const CLI::Option* option : ShownOptions(app)) {
    Word word = WordOf(*option);
    (word.names.empty() ? command.positionals : command.options).push_back(std::move(word));
  }
  for (const CLI::App* sub : SubcommandsOf(app)) command.commands.push_back(CommandOf(*sub));
  return command;
}

// Inside single quotes of a shell.
std::string Quoted(const std::string& text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

// _arguments takes '*' for "anywhere", and ':' ends a part.
std::string ZshSpec(const Word& word) {
  std::string description = absl::StrReplaceAll(word.description, {{"[", "("}, {"]", ")"}, {":", "\\:"}});
  std::string value;
  if (word.takes_value) {
    std::string how = word.takes_file        ? "_files"
                      : word.choices.empty() ? " "
                                             : absl::StrCat("(", absl::StrJoin(word.choices, " "), ")");
    value = absl::StrCat(":value:", how);
  }
  std::string specs;
  for (const std::string& name : word.names) {
    absl::StrAppend(
        &specs, " \\\n        ",
        Quoted(absl::StrCat("*", name, word.takes_value && name.size() > 2 ? "=[" : "[", description, "]", value)));
  }
  return specs;
}

std::string ZshPositional(const Word& word) {
  std::string how = word.takes_file        ? "_files"
                    : word.choices.empty() ? "_guard \"^-*\""  // leaves a dash to the options
                                           : absl::StrCat("(", absl::StrJoin(word.choices, " "), ")");
  return absl::StrCat(" \\\n        ",
                      Quoted(absl::StrCat(":", absl::StrReplaceAll(word.description, {{":", "\\:"}}), ":", how)));
}

// A function for `command`, after those for its subcommands.
void AppendZshFunction(const std::string& name, const Command& command, const std::vector<Word>& common,
                       std::string* out) {
  for (const Command& sub : command.commands) AppendZshFunction(absl::StrCat(name, "_", sub.name), sub, common, out);
  absl::StrAppend(out, name, "() {\n  local curcontext=$curcontext state line\n  _arguments -C");
  for (const Word& option : common) absl::StrAppend(out, ZshSpec(option));
  for (const Word& option : command.options) {
    if (&command.options != &common && option.names[0] != "--help") absl::StrAppend(out, ZshSpec(option));
  }
  for (const Word& positional : command.positionals) absl::StrAppend(out, ZshPositional(positional));
  if (command.commands.empty()) return absl::StrAppend(out, "\n}\n");
  absl::StrAppend(out, " \\\n        '1: :->command' '*:: :->arguments'\n  local -a commands=(\n");
  for (const Command& sub : command.commands) {
    absl::StrAppend(out, "    ", Quoted(absl::StrCat(sub.name, ":", sub.description)), "\n");
  }
  absl::StrAppend(out, "  )\n  case $state in\n    command) _describe 'command' commands ;;\n",
                  "    arguments) (( $+functions[", name, "_$words[1]] )) && ", name, "_$words[1] ;;\n  esac\n}\n");
}

void AppendFishOption(const std::string& condition, const Word& word, std::string* out) {
  absl::StrAppend(out, "complete -c henge", condition);
  for (const std::string& name : word.names) {
    absl::StrAppend(out, name.size() == 2 ? " -s " : " -l ", name.substr(name.size() == 2 ? 1 : 2));
  }
  if (word.takes_value) absl::StrAppend(out, " -x");
  if (!word.choices.empty()) absl::StrAppend(out, " -a ", Quoted(absl::StrJoin(word.choices, " ")));
  if (word.takes_file) absl::StrAppend(out, " -a '(__fish_complete_path)'");
  absl::StrAppend(out, " -d ", Quoted(word.description), "\n");
}

// `within`: the condition that the line is at `command`; empty for the program itself.
void AppendFishCommand(const std::string& within, const Command& command, std::string* out) {
  const std::string condition = within.empty() ? "" : absl::StrCat(" -n ", Quoted(within));
  for (const Word& option : command.options) AppendFishOption(condition, option, out);
  for (const Word& positional : command.positionals) {
    if (positional.takes_file) absl::StrAppend(out, "complete -c henge", condition, " -F\n");
    if (positional.choices.empty()) continue;
    absl::StrAppend(out, "complete -c henge", condition, " -a ", Quoted(absl::StrJoin(positional.choices, " ")), "\n");
  }
  const std::string path = within.empty() ? "__henge_within" : within;
  for (const Command& sub : command.commands) {
    absl::StrAppend(out, "complete -c henge -n ", Quoted(path + " END"), " -a ", sub.name, " -d ",
                    Quoted(sub.description), "\n");
    AppendFishCommand(absl::StrCat(path, " ", sub.name), sub, out);
  }
}

}  // namespace

// A type's name ends with the choices in braces: TEXT:{table,json,raw}.
std::vector<std::string> ChoicesOf(const CLI::Option& option) {
  const std::string type_name = option.get_type_name();
  size_t open = type_name.find('{'), close = type_name.rfind('}');
  if (open == std::string::npos || close == std::string::npos || close < open) return {};
  return absl::StrSplit(type_name.substr(open + 1, close - open - 1), ',');
}

std::vector<std::string> DashedNames(const CLI::Option& option) {
  std::vector<std::string> names;
  for (const std::string& name : option.get_lnames()) names.push_back("--" + name);
  for (const std::string& name : option.get_snames()) names.push_back("-" + name);
  return names;
}

std::string ZshCompletion(const CLI::App& app) {
  const Command program = CommandOf(app);
  std::string out = "#compdef henge\n# zsh completion for henge: source <(henge completion zsh)\n";
  AppendZshFunction("_henge", program, program.options, &out);
  // zsh runs a file of this name in fpath as the function itself. A sourced file only defines the function.
  return out + "if [[ $funcstack[1] == _henge ]]; then _henge \"$@\"; else compdef _henge henge; fi\n";
}

std::string FishCompletion(const CLI::App& app) {
  const Command program = CommandOf(app);
  std::vector<std::string> with_value;
  for (const Word& option : program.options) {
    if (option.takes_value) with_value.insert(with_value.end(), option.names.begin(), option.names.end());
  }
  std::string out = absl::StrCat(
      "# fish completion for henge: henge completion fish | source\n"
      "# Whether the words before the cursor, without options and followed by END, begin with the arguments.\n"
      "function __henge_within\n"
      "  set -l words\n"
      "  set -l last\n"
      "  for word in (commandline -opc)[2..]\n"
      "    contains -- \"$last\" ",
      absl::StrJoin(with_value, " "),
      "; or string match -q -- '-*' $word; or set -a words $word\n"
      "    set last $word\n"
      "  end\n"
      "  set -a words END\n"
      "  string match -q -- \"$argv *\" \"$words \"\n"
      "end\n"
      "complete -c henge -f\n");
  AppendFishCommand("", program, &out);
  return out;
}

void DeclareCompletionCommand(CLI::App& app, Action& chosen) {
  auto shell = std::make_shared<std::string>();
  CLI::App* command = app.add_subcommand("completion", "Print the completion script of a shell");
  command->add_option("SHELL", *shell, "bash, zsh or fish")->required()->check(CLI::IsMember({"bash", "zsh", "fish"}));
  command->callback([&app, &chosen, shell] {
    chosen = [&app, shell](Context& context) {
      if (*shell == "bash") context.out() << BashCompletion(app);
      if (*shell == "zsh") context.out() << ZshCompletion(app);
      if (*shell == "fish") context.out() << FishCompletion(app);
      return ExitCode::kOk;
    };
  });
}

}  // namespace henge::cli
