// Ranges under the faults and moves of whole runs (P56, P57).
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "tests/sim/world.h"

namespace henge::sim {
namespace range_seeds_test {

TEST(RangeSeedsTest, PagesKeepTheirPromisesUnderFaults) {
  uint64_t pages = 0;
  uint64_t keys = 0;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    const RunResult result = RunWorld(WorldOptions::FromSeed(seed, Profile::kRanges));
    for (const Violation& v : result.violations)
      ADD_FAILURE() << "seed " << seed << ", " << v.invariant << ": " << v.what;
    pages += result.ranges_checked;
    keys += result.range_keys_checked;
  }
  EXPECT_GT(pages, 500U);
  EXPECT_GT(keys, 1000U);
}

bool IsFound(PlantedBug bug, const std::string& complaint) {
  constexpr uint64_t kSeedsMax = 60;
  for (uint64_t seed = 1; seed <= kSeedsMax; ++seed) {
    WorldOptions options = WorldOptions::FromSeed(seed, Profile::kRanges);
    if (options.Moves()) continue;
    options.bug = bug;
    const auto shows = [&complaint](const Violation& v) { return v.what.find(complaint) != std::string::npos; };
    if (std::ranges::any_of(RunWorld(options).violations, shows)) return true;
  }
  return false;
}

TEST(RangeSeedsTest, P56ARangeThatPassesAReplicasPageIsFound) {
  EXPECT_TRUE(IsFound(PlantedBug::kOverreachingRanges, "has skipped the acknowledged key"));
}

TEST(RangeSeedsTest, P56PagesWithoutDeletedKeysAreFound) {
  EXPECT_TRUE(IsFound(PlantedBug::kLiveOnlyRanges, "with the deleted or replaced value"));
}

}  // namespace range_seeds_test
}  // namespace henge::sim
