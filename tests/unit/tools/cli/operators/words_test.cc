#include "tools/cli/shell/words.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <CLI/CLI.hpp>

namespace henge::cli {
namespace words_test {

using testing::ElementsAre;
using testing::IsEmpty;

std::vector<std::string> Words(std::string_view line) { return SplitWords(line).value_or(std::vector<std::string>()); }

TEST(ShellWordsTest, QuotesWorkAsInAShell) {
  EXPECT_THAT(Words("put  k v"), ElementsAre("put", "k", "v"));
  EXPECT_THAT(Words(R"(put 'a b' "c \"d\" \n" e\ f'g'"h")"), ElementsAre("put", "a b", R"(c "d" \n)", "e fgh"));
  EXPECT_THAT(Words("put k ''"), ElementsAre("put", "k", ""));
  EXPECT_THAT(Words("get bash   # a value"), ElementsAre("get", "bash"));
  EXPECT_THAT(Words("get a#b"), ElementsAre("get", "a#b"));
  EXPECT_THAT(Words("   "), IsEmpty());
}

TEST(ShellWordsTest, AnOpenQuoteIsAnError) {
  EXPECT_EQ(SplitWords("put 'k").status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(SplitWords(R"(put "k\")").status().code(), absl::StatusCode::kInvalidArgument);
}

class CompletionsTest : public testing::Test {
 protected:
  CompletionsTest() {
    app_.add_option("-b,--bucket", text_);
    app_.add_option("-o,--output", text_)->check(CLI::IsMember({"table", "json"}));
    CLI::App* scan = app_.add_subcommand("scan");
    scan->add_option("--prefix", text_);
    app_.add_subcommand("status");
    CLI::App* bucket = app_.add_subcommand("bucket");
    for (const char* name : {"create", "drop"}) bucket->add_subcommand(name)->add_option("NAME", text_);
  }

  std::vector<std::string> Complete(std::string_view line) {
    std::string unfinished;
    return Completions(
        app_, line,
        [] {
          return std::vector<std::string>{"carts", "default"};
        },
        &unfinished);
  }

  std::string text_;
  CLI::App app_;
};

TEST_F(CompletionsTest, CommandsComeFirst) {
  EXPECT_THAT(Complete("s"), ElementsAre("scan", "status"));
  EXPECT_THAT(Complete("-o json st"), ElementsAre("status"));
  EXPECT_THAT(Complete("help sc"), ElementsAre("scan"));
  EXPECT_THAT(Complete("nonsense "), IsEmpty());
}

TEST_F(CompletionsTest, OptionsAreThoseOfTheCommandAndTheCommonOnes) {
  EXPECT_THAT(Complete("scan --"), ElementsAre("--bucket", "--help", "--output", "--prefix"));
  EXPECT_THAT(Complete("status --p"), IsEmpty());
}

TEST_F(CompletionsTest, ValuesAndBucketsFollowTheirOptions) {
  EXPECT_THAT(Complete("scan -o "), ElementsAre("json", "table"));
  EXPECT_THAT(Complete("scan --bucket c"), ElementsAre("carts"));
  EXPECT_THAT(Complete("bucket "), ElementsAre("create", "drop"));
  EXPECT_THAT(Complete("bucket drop "), ElementsAre("carts", "default"));
  EXPECT_THAT(Complete("scan --prefix "), IsEmpty());
}

}  // namespace words_test
}  // namespace henge::cli
