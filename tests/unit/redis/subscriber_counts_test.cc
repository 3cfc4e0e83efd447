#include "redis/subscriber_counts.h"

#include <gtest/gtest.h>

namespace henge {
namespace {

// With this many channels, some share a hash.
constexpr uint32_t kCountedChannels = 3000;

// Returns counts in which channel i has i % modulus subscribers.
std::vector<ChannelCount> CountsModulo(uint32_t modulus) {
  std::vector<ChannelCount> counts;
  counts.reserve(kCountedChannels);
  for (uint32_t i = 0; i < kCountedChannels; ++i)
    counts.push_back({ChannelKind::kSharded, std::to_string(i), i % modulus});
  return counts;
}

void ExpectCountsModulo(const SubscriberCounts& counts, uint32_t modulus) {
  for (const ChannelCount& one : CountsModulo(modulus)) ASSERT_EQ(counts.Of(one.kind, one.name), one.subscribers);
  EXPECT_EQ(counts.names(ChannelKind::kSharded), kCountedChannels - kCountedChannels / modulus);
  EXPECT_EQ(counts.empty(), modulus == 1);
}

TEST(SubscriberCountsTest, ACopyKeepsItsCountsUntilItTakesTheChangesInPieces) {
  SubscriberCounts counts;
  uint32_t before = 1;
  for (const uint32_t modulus : {2U, 3U, 1U}) {
    SubscriberCounts copy = counts;
    counts.Set(CountsModulo(modulus));
    ExpectCountsModulo(copy, std::exchange(before, modulus));
    for (bool has_all = false; !has_all;) {
      std::vector<ChannelCount> changes;
      has_all = counts.ChangesSince(copy, /*bytes_max=*/1000, &changes);
      ASSERT_FALSE(changes.empty());
      EXPECT_LE(changes.size(), 200U);
      copy.Set(changes);
    }
    ExpectCountsModulo(copy, modulus);
  }
}

}  // namespace
}  // namespace henge
