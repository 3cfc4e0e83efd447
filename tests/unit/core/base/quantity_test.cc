#include "core/base/quantity.h"

#include <gtest/gtest.h>

namespace henge {
namespace quantity_test {

TEST(QuantityTest, SizesAreReadAsPeopleWriteThem) {
  const std::pair<const char*, int64_t> kSizes[] = {
      {"0", 0},
      {"4096", 4096},
      {"1.5GiB", 1'610'612'736},
      {"10GB", 10'000'000'000},
      {"10 gb", 10'000'000'000},
      {"64M", 64 << 20},
      {"64Mi", 64 << 20},
      {"64mib", 64 << 20},
      {"0.3 KiB", 308},
      {"1 GiB 512 MiB", 1'610'612'736},
      {" 7 B ", 7},
      {"0.000001TiB", 1'099'512},
  };
  for (const auto& [text, bytes] : kSizes) EXPECT_EQ(ParseByteSize(text), bytes) << text;
}

TEST(QuantityTest, TimesAreReadAsPeopleWriteThem) {
  const std::pair<const char*, int64_t> kTimes[] = {
      {"500ms", 500},      {"0s", 0},          {"2h30m", 9'000'000},          {"2 h 30 min", 9'000'000},
      {"1.5h", 5'400'000}, {"1d", 86'400'000}, {"2w", 1'209'600'000},         {"0.1s", 100},
      {"0.4ms", 1},        {"1m30s", 90'000},  {"1 day 2 hours", 93'600'000},
  };
  for (const auto& [text, ms] : kTimes) EXPECT_EQ(ParseMilliseconds(text), ms) << text;
}

TEST(QuantityTest, AnythingElseIsRefused) {
  for (const char* text :
       {"", " ", "GiB", "-1KiB", "+1", "1e3", "1,5GiB", "1.GiB", ".5GiB", "5 parsecs", "0x10", "nan", "99999999999GiB",
        "9223372036854775808", "1.1234567GiB", "1KiB,", "1 000 000", "1GiB 5", "5 1GiB"}) {
    EXPECT_EQ(ParseByteSize(text), std::nullopt) << text;
  }
  for (const char* text : {"", "5", "s", "-1s", "1h5", "inf", "5MiB", "9223372036854775807s"}) {
    EXPECT_EQ(ParseMilliseconds(text), std::nullopt) << text;
  }
}

TEST(QuantityTest, AWholeNumberIsDecimal) {
  const std::pair<const char*, const char*> kNumbers[] = {{"010", "10"}, {"0", "0"}, {"000", "0"}, {"100", "100"}};
  for (const auto& [text, number] : kNumbers) {
    std::string read = text;
    EXPECT_EQ(ReadWholeNumber(read), "") << text;
    EXPECT_EQ(read, number);
  }
  std::string greatest = "18446744073709551615";
  EXPECT_EQ(ReadWholeNumber(greatest), "");
  for (std::string text : {"", "0x10", "-1", "+1", "1e3", "1.5", " 1", "18446744073709551616"}) {
    EXPECT_NE(ReadWholeNumber(text), "") << text;
  }
}

}  // namespace quantity_test
}  // namespace henge
