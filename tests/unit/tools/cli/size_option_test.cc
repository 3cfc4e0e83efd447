#include "tools/cli/common/size_option.h"

#include <gmock/gmock.h>
#include <CLI/CLI.hpp>

#include "tools/cli/common/commands.h"

namespace henge::cli {
namespace size_option_test {

using testing::HasSubstr;

class SizeOptionTest : public testing::Test {
 protected:
  SizeOptionTest() { AddSizeOption(app_, "--log", bytes_, {.bytes_max = 1 << 20}, "How much"); }

  uint32_t bytes_ = 256 << 10;
  CLI::App app_;
};

TEST_F(SizeOptionTest, TakesSizesAsPeopleWriteThem) {
  EXPECT_THAT(app_.help(), testing::ContainsRegex("--log SIZE(=| .)256KiB"));
  app_.parse("--log 64KiB");
  EXPECT_EQ(bytes_, 65536u);
  app_.parse("--log 1.5kb");
  EXPECT_EQ(bytes_, 1500u);
  app_.parse("--log 0");
  EXPECT_EQ(bytes_, 0u);
}

TEST_F(SizeOptionTest, AnotherSizeThanTheBoundsAllowIsAUsageError) {
  for (const char* line : {"--log 2MiB", "--log -1", "--log much", "--log 8GiB"}) {
    EXPECT_THROW(app_.parse(line), CLI::ParseError) << line;
  }
}

TEST(SizeOptionUnitTest, ASmallNumberMayMeanKiB) {
  CLI::App app;
  uint32_t bytes = 0;
  AddSizeOption(app, "--log", bytes, {.bytes_max = 1 << 20, .kib_max = 1024}, "How much");
  app.parse("--log 1024");
  EXPECT_EQ(bytes, 1u << 20);
  app.parse("--log 1025");
  EXPECT_EQ(bytes, 1025u);
}

TEST(DebugCommandTest, TakesTheLengthOfTheLogAsASize) {
  CLI::App app;
  Action chosen;
  DeclareDebugCommand(app, chosen);
  EXPECT_NO_THROW(app.parse("debug bundle henge.tar.gz --log 64KiB"));
}

}  // namespace size_option_test
}  // namespace henge::cli
