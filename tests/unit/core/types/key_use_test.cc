#include "redis/model/types/key_use.h"

#include <gtest/gtest.h>

namespace henge::key_use_test {

constexpr int64_t kMinuteMs = 60'000;
constexpr int64_t kStartMs = 30'000'000 * kMinuteMs;

TEST(KeyUseTest, TheFrequencyGrowsSlowlyAndFades) {
  KeyUse use;
  EXPECT_FALSE(use.is_known());
  for (int i = 0; i < 100'000; ++i) use.Note(kStartMs);
  EXPECT_EQ(use.Frequency(kStartMs), 146);
  EXPECT_EQ(use.Frequency(kStartMs + 2 * kMinuteMs), 75);
  EXPECT_EQ(use.Frequency(kStartMs + 60 * kMinuteMs), 0);
  EXPECT_EQ(use.IdleSeconds(kStartMs + 2 * kMinuteMs), 120);
}

TEST(KeyUseTest, OneUseCountsForAMinuteAndNoClockMakesItNegative) {
  KeyUse use;
  use.Note(kStartMs - 1);
  EXPECT_EQ(use.Frequency(kStartMs + 1000), 5);
  EXPECT_EQ(use.Frequency(kStartMs + kMinuteMs), 0);
  EXPECT_EQ(use.IdleSeconds(kStartMs - 9 * kMinuteMs), 0);
  EXPECT_EQ(KeyUse::Of(kStartMs, KeyUse::kFrequencyMax).Frequency(kStartMs), KeyUse::kFrequencyMax);
}

}  // namespace henge::key_use_test
