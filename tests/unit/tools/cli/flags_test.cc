#include "tools/cli/common/flags.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace henge::cli {
namespace flags_test {

using std::chrono::milliseconds;

TEST(FlagsTest, ConsistencyLevelsBecomeQuorums) {
  auto replicas = [](const std::string& text) { return ToQuorum(*ParseConsistency(text), 3).replicas; };
  EXPECT_EQ(replicas("quorum"), 0u) << "the bucket's default, a majority";
  EXPECT_EQ(replicas("one"), 1u);
  EXPECT_EQ(replicas("all"), 3u);
  EXPECT_EQ(replicas("2"), 2u);
  EXPECT_FALSE(ToQuorum(*ParseConsistency("2"), 3).strict);
  EXPECT_TRUE(ToQuorum(*ParseConsistency("quorum,strict"), 3).strict);
  EXPECT_TRUE(ToQuorum(*ParseConsistency("2,strict"), 3).strict);
}

TEST(FlagsTest, WhatIsNoConsistencyIsRefused) {
  for (const char* wrong : {"", "0", "-1", "8", "two", "one,", ",strict", "strict", "1,sloppy"}) {
    EXPECT_FALSE(ParseConsistency(wrong).ok()) << wrong;
  }
}

TEST(FlagsTest, DurationsHaveUnitsAndBareNumbersAreSeconds) {
  EXPECT_EQ(*ParseDuration("500ms"), milliseconds(500));
  EXPECT_EQ(*ParseDuration("5s"), milliseconds(5000));
  EXPECT_EQ(*ParseDuration("0.5s"), milliseconds(500));
  EXPECT_EQ(*ParseDuration("2"), milliseconds(2000));
  EXPECT_EQ(*ParseDuration("2m"), milliseconds(120000));
  EXPECT_EQ(*ParseDuration("1h"), milliseconds(3600000));
  EXPECT_EQ(*ParseDuration("1d"), milliseconds(86400000));
  EXPECT_EQ(*ParseDuration("2h30m"), milliseconds(9000000));
}

TEST(FlagsTest, ATtlIsADurationOrNone) {
  EXPECT_EQ(*ParseTtl("2h"), milliseconds(7200000));
  EXPECT_EQ(*ParseTtl("none"), milliseconds(0));
  for (const char* wrong : {"never", "0", "-1s", "40000d", "99999999999999999d"})
    EXPECT_FALSE(ParseTtl(wrong).ok()) << wrong;
  const auto why = [](const char* text) { return std::string(ParseTtl(text).status().message()); };
  EXPECT_THAT(why("0s"), ::testing::HasSubstr("no time"));
  EXPECT_THAT(why("-5m"), ::testing::HasSubstr("no time"));
  EXPECT_THAT(why("99999999999999999999d"), ::testing::HasSubstr("too long"));
  EXPECT_THAT(why("999999999999d"), ::testing::HasSubstr("too long"));
  EXPECT_EQ(*ParseTtl("100000000000 MS"), milliseconds(100000000000));
}

TEST(FlagsTest, WhatIsNoDurationIsRefused) {
  for (const char* wrong : {"", "s", "-1s", "0", "0s", "5 parsecs", "nan", "inf", "1e300d"}) {
    EXPECT_FALSE(ParseDuration(wrong).ok()) << wrong;
  }
  EXPECT_TRUE(ParseDuration("36500d").ok());
  for (const char* endless : {"36501d", "99999999999"}) {  // a deadline of a node would lie in the past
    EXPECT_THAT(std::string(ParseDuration(endless).status().message()), ::testing::HasSubstr("too long")) << endless;
  }
}

TEST(FlagsTest, ACapitalMInATtlCouldBeMonths) {
  for (const char* text : {"1M", "6 M", "1M15d"}) {
    EXPECT_THAT(ParseTtl(text).status().ToString(), testing::HasSubstr("ambiguous")) << text;
  }
  for (const char* text : {"1m", "1MIN", "1H30M", "500MS"}) EXPECT_TRUE(ParseTtl(text).ok()) << text;
}

}  // namespace flags_test
}  // namespace henge::cli
