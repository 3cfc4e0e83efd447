// Generates the completion script for bash: a table that describes the commands, and fixed functions that read it.
#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/completion/completion.h"

namespace henge::cli {
namespace {

constexpr char kBashFunctions[] = R"bash(
# Sets words to the line up to the cursor. Bash splits it at : and =, so pieces that touch are joined again.
_henge_words() {
  local line=${COMP_LINE-} piece last= i
  line=${line:0:${COMP_POINT-${#line}}}
  words=()
  for ((i = 0; i <= COMP_CWORD; ++i)); do
    piece=${COMP_WORDS[i]-}
    local apart=yes
    if [[ -n ${COMP_LINE-} ]]; then
      [[ $line == [[:space:]]* ]] || apart=
      line=${line#"${line%%[![:space:]]*}"}
      ((i < COMP_CWORD)) || piece=$line
      line=${line#"$piece"}
    elif [[ $piece == [:=] || $last == [:=] ]]; then
      apart=
    fi
    if [[ -n $apart ]] || ((i == 0)); then words+=("$piece"); else words[-1]+=$piece; fi
    last=$piece
  done
}

# _henge_offer KIND TEXT: completes TEXT, the end of the word at the cursor.
_henge_offer() {
  local text=$2 before=
  if [[ $text == [\"\']* ]]; then
    text=${text:1}
  else
    # Bash replaces only what follows the last : or = without a backslash.
    if [[ $text =~ ^(.*[^\\][:=]) && ${COMP_WORDBREAKS-:=} == *"${BASH_REMATCH[1]: -1}"* ]]; then
      before=${BASH_REMATCH[1]//\\/}
    fi
    text=${text//\\/}
  fi
  case $1 in
    FILE | DIR)
      compopt -o filenames 2>/dev/null
      local kind=-f
      [[ $1 == FILE ]] || kind=-d
      mapfile -t COMPREPLY < <(compgen $kind -- "$text")
      ;;
    *) mapfile -t COMPREPLY < <(compgen -W "$1" -- "$text") ;;
  esac
  COMPREPLY=("${COMPREPLY[@]#"$before"}")
}

_henge() {
  local words command= option= reply= arguments=0 only_arguments= word
  COMPREPLY=()
  _henge_words
  for word in "${words[@]:1:${#words[@]}-2}"; do
    if [[ -n $option ]]; then
      option=
    elif [[ $word == -- ]]; then
      only_arguments=yes
    elif [[ $word == -?* && -z $only_arguments ]]; then
      if _henge_value "$command" "$word" || _henge_value '' "$word"; then option=$word; fi
    elif _henge_value "$command" commands; then
      command=${command:+$command }$word
    else
      arguments=$((arguments + 1))
    fi
  done
  word=${words[-1]}
  if [[ -z $option$only_arguments && $word == --*=* ]]; then
    option=${word%%=*} word=${word#*=}
  fi
  if [[ -n $option ]]; then
    _henge_value "$command" "$option" || _henge_value '' "$option"
  elif [[ $word == -* && -z $only_arguments ]]; then
    _henge_value '' options
    local common=$reply
    if [[ -n $command ]] && _henge_value "$command" options; then reply+=" $common"; fi
  else
    _henge_value "$command" commands || _henge_value "$command" "argument$arguments"
  fi
  _henge_offer "$reply" "$word"
}
complete -F _henge henge
)bash";

std::string BashOffer(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  return type == "FILE" || type == "DIR" ? type : absl::StrJoin(ChoicesOf(option), " ");
}

void AppendBashRows(const CLI::App& command, std::string* out) {
  const auto add = [&](const std::string& what, const std::string& reply) {
    absl::StrAppend(out, "    '", PathOfCommand(command), "/", what, "') reply='", reply, "' ;;\n");
  };
  std::vector<std::string> options, commands;
  int arguments = 0;
  for (const CLI::Option* option : ShownOptions(command)) {
    if (option->get_positional()) add(absl::StrCat("argument", arguments++), BashOffer(*option));
    for (const std::string& name : DashedNames(*option)) {
      if (option->get_items_expected_max() > 0) add(name, BashOffer(*option));
      if (command.get_parent() == nullptr || !option->check_lname("help")) options.push_back(name);
    }
  }
  add("options", absl::StrJoin(options, " "));
  for (const CLI::App* sub : SubcommandsOf(command)) commands.push_back(sub->get_name());
  if (!commands.empty()) add("commands", absl::StrJoin(commands, " "));
  for (const CLI::App* sub : SubcommandsOf(command)) AppendBashRows(*sub, out);
}

}  // namespace

std::string BashCompletion(const CLI::App& app) {
  std::string out =
      "# bash completion for henge: source <(henge completion bash)\n\n"
      "# _henge_value COMMAND WHAT: sets reply to FILE, DIR or the words that may stand there. Fails if there is no "
      "such\n"
      "# place.\n"
      "_henge_value() {\n"
      "  case $1/$2 in\n";
  AppendBashRows(app, &out);
  return absl::StrCat(out, "    *) reply=; return 1 ;;\n  esac\n}\n", kBashFunctions);
}

}  // namespace henge::cli
