#include "tools/cli/accepted_options.h"

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/unit/tools/cli/cli_fixture.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/common/commands.h"

namespace henge::cli {
namespace accepted_options_test {

using testing::HasSubstr;
using testing::Not;

// All commands as `henge` declares them.
class AcceptedOptionsTest : public CliTest {
 protected:
  AcceptedOptionsTest() {
    app_.fallthrough()->require_subcommand(1);
    DeclareCommands(app_, chosen_);
    AddOptionsOfSubcommands(app_);
  }

  // Why `command` refuses or ignores an option that it doesn't have.
  std::string Refusal(const CLI::App& command, const CLI::Option& option) {
    std::vector<std::string> words = {option.get_name() + (option.get_items_expected_max() > 0 ? "=1" : "")};
    for (const CLI::Option* argument : command.get_options()) {
      if (argument->get_required()) words.push_back(argument->get_positional() ? "x" : argument->get_name() + "=x");
    }
    words.insert(words.end(), {command.get_name(), command.get_parent()->get_name()});  // in reverse order
    app_.parse(words);
    const std::vector<std::string> ignored = IgnoredOptions(app_, "auto");
    return ignored.empty() ? MisusedOption(app_, "auto") : ignored[0];
  }

  Action chosen_;
  CLI::App app_;
};

TEST_F(AcceptedOptionsTest, AnOptionOfAnotherSubcommandNamesThatOne) {
  int refused = 0;
  for (const CLI::App* group : SubcommandsOf(app_)) {
    for (const CLI::App* command : SubcommandsOf(*group)) {
      for (const CLI::App* other : SubcommandsOf(*group)) {
        for (const CLI::Option* option : other->get_options()) {
          if (option->get_positional() || command->get_option_no_throw(option->get_name()) != nullptr) continue;
          const bool explained = PathOfCommand(*command) == "bucket set" && option->check_lname("conflict");
          EXPECT_THAT(Refusal(*command, *option), HasSubstr(explained ? "never changes" : PathOfCommand(*other)));
          ++refused;
        }
      }
    }
  }
  EXPECT_GT(refused, 100);
}

TEST_F(AcceptedOptionsTest, EachSubcommandHasItsOwnHelp) {
  const std::string help = Run({"cluster", "commit", "--help"}).out;
  EXPECT_THAT(help, HasSubstr("Usage: henge cluster commit [OPTIONS] PLAN"));
  EXPECT_THAT(help, Not(HasSubstr("--survivor")));
  EXPECT_THAT(Run({"cluster", "--help"}).out, AllOf(HasSubstr("  commit "), Not(HasSubstr("--force"))));
  EXPECT_THAT(Run({"cluster", "comit"}).err, HasSubstr("no command 'cluster comit'; did you mean commit?"));
  EXPECT_THAT(Run({"bucket"}).err,
              HasSubstr("one of these commands: create, list, show, set, convert, share, home, drop"));
}

TEST_F(AcceptedOptionsTest, OptionsMayComeBeforeTheSubcommandAndNamesMayBeThoseOfCommands) {
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"bucket", "--yes", "drop", "list"},
        {"-t", "5s", "bucket", "--mode", "strict", "-o", "json", "create", "status"},
        {"bucket", "--", "create", "-x"}}) {
    EXPECT_THAT(Run(words).err, HasSubstr("no buckets here")) << "the node was asked";
  }
}

}  // namespace accepted_options_test
}  // namespace henge::cli
