#include "tools/cli/manual/command_manual.h"

#include <CLI/Option.hpp>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/manual_page.h"
#include "tools/cli/common/command_tree.h"

namespace henge::cli {
namespace {

// "-o, --output TEXT:{table,json,raw}", or the name of a positional argument.
std::string TermOf(const CLI::Option& option) {
  std::vector<std::string> names;
  for (const std::string& name : option.get_snames()) names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) names.push_back("--" + name);
  if (names.empty()) return option.get_name();
  const bool takes_value = option.get_items_expected_max() > 0;
  return absl::StrCat(absl::StrJoin(names, ", "), takes_value ? " " : "", takes_value ? option.get_type_name() : "");
}

void AddOption(const CLI::Option& option, ManualPage* page) {
  const std::string value = option.get_default_str();
  page->Item(TermOf(option),
             absl::StrCat(option.get_description(), ".", value.empty() ? "" : absl::StrCat(" Default: ", value, ".")));
}

void AddCommand(const CLI::App& command, ManualPage* page) {
  page->Subsection(UsageOfCommand(command));
  page->Text(command.get_description() + ".");
  for (const CLI::Option* option : ShownOptions(command)) {
    if (option->get_name() != "--help") AddOption(*option, page);
  }
  if (!command.get_footer().empty()) page->Lines(command.get_footer());
  for (const CLI::App* sub : SubcommandsOf(command)) AddCommand(*sub, page);
}

}  // namespace

std::string CommandManual(const CLI::App& app, const std::string& version) {
  ManualPage page("henge", 1, version, "command for clusters of the key-value store Henge");
  page.Section("SYNOPSIS");
  page.Text("henge [OPTIONS] COMMAND [ARGUMENTS]");
  page.Section("DESCRIPTION");
  page.Text(app.get_description() + " On a terminal, henge without arguments is a shell for these commands.");
  page.Section("COMMON OPTIONS");
  for (const CLI::Option* option : app.get_options()) AddOption(*option, &page);
  page.Lines(app.get_footer());
  page.Section("COMMANDS");
  for (const CLI::App* command : SubcommandsOf(app)) AddCommand(*command, &page);
  page.Section("SEE ALSO");
  page.Text("henged(1)");
  return page.text();
}

}  // namespace henge::cli
