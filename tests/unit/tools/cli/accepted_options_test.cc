#include "tools/cli/accepted_options.h"

#include <gtest/gtest.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <regex>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/completion.h"

namespace henge::cli {
namespace accepted_options_test {

// All commands as `henge` declares them.
class AcceptedOptionsTest : public testing::Test {
 protected:
  AcceptedOptionsTest() { DeclareCommands(app_, chosen_); }

  // Why `henge COMMAND ACTION x --OPTION=VALUE` is refused or ignored, with a value that the option takes. Else empty.
  std::string Refusal(const CLI::App& command, const std::string& action, const CLI::Option& option) {
    std::string word = absl::StrCat("--", option.get_lnames()[0]);
    if (option.get_items_expected_max() > 0) {
      const std::vector<std::string> choices = ChoicesOf(option);
      absl::StrAppend(&word, "=", choices.empty() ? "1" : choices[0]);
    }
    app_.parse(std::vector<std::string>{word, "x", action, command.get_name()});  // in reverse order
    const std::vector<std::string> ignored = IgnoredOptions(app_, "auto");
    return ignored.empty() ? MisusedOption(app_, "auto") : ignored[0];
  }

  Action chosen_;
  CLI::App app_;
};

// Whether the help of an option says that `action` takes it: "create, set: ...".
bool Names(const CLI::Option& option, const std::string& action) {
  const std::regex list(absl::StrCat("(^|\\. )([a-z]+, )*", action, "(, [a-z]+)*: "));
  return option.get_group() == action || std::regex_search(option.get_description(), list);
}

TEST_F(AcceptedOptionsTest, AnActionTakesTheOptionsWhoseHelpNamesIt) {
  int refused = 0;
  for (const CLI::App* command : app_.get_subcommands(nullptr)) {
    const CLI::Option* action = command->get_option_no_throw("ACTION");
    if (action == nullptr) continue;
    const std::vector<std::string> actions = ChoicesOf(*action);
    ASSERT_FALSE(actions.empty()) << command->get_name();
    for (const CLI::Option* option : command->get_options()) {
      if (option->get_positional() || option->check_lname("help")) continue;
      const auto named = [option](const std::string& name) { return Names(*option, name); };
      const bool for_all = std::none_of(actions.begin(), actions.end(), named);
      for (const std::string& name : actions) {
        if (name == "set" && option->check_lname("conflict")) continue;  // the command itself refuses it, and says why
        const std::string refusal = Refusal(*command, name, *option);
        EXPECT_EQ(refusal.empty(), for_all || named(name))
            << command->get_name() << " " << name << " --" << option->get_lnames()[0] << ": " << refusal;
        if (refusal.empty()) continue;
        ++refused;
        for (const std::string& other : actions) {
          const std::string taker = absl::StrCat("'", command->get_name(), " ", other, "'");
          EXPECT_EQ(absl::StrContains(refusal, taker), named(other)) << refusal;
        }
      }
    }
  }
  EXPECT_GT(refused, 100);
}

}  // namespace accepted_options_test
}  // namespace henge::cli
