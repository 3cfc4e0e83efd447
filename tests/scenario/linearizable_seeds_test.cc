// Linearizable keys under random faults (I27 to I29). Correct code passes, and the checkers find a bug planted in each
// rule. `henge-sim --profile linearizable --seed N` shows the log of a seed.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <set>
#include <string>

#include "tests/sim/world.h"

namespace henge::sim {
namespace linearizable_seeds_test {

TEST(LinearizableSeedsTest, CorrectClustersAreClean) {
  SequencedCounts all;
  std::set<uint32_t> replicas;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    const WorldOptions options = WorldOptions::FromSeed(seed, Profile::kLinearizable);
    const RunResult result = RunWorld(options);
    for (const Violation& v : result.violations)
      ADD_FAILURE() << "seed " << seed << ": " << v.invariant << ": " << v.what;
    replicas.insert(options.replicas);
    all.answered += result.sequenced.answered;
    all.unknown += result.sequenced.unknown;
    all.grants += result.sequenced.grants;
    all.watched_changes += result.sequenced.watched_changes;
  }
  EXPECT_EQ(replicas, std::set<uint32_t>({1, 2, 3, 5}));
  EXPECT_GT(all.answered, 10 * all.unknown) << "the checker would allow nearly anything";
  EXPECT_GT(all.grants, 50U);
  EXPECT_GT(all.watched_changes, 200U);
}

struct Planted {
  const char* name;
  PlantedBug bug;
  const char* invariant;
  uint64_t first_seed;  // The first seed to try. This seed is known to show the bug, which saves time.
};

class LinearizablePlantedTest : public ::testing::TestWithParam<Planted> {};

TEST_P(LinearizablePlantedTest, IsFound) {
  constexpr uint64_t kSeedsMax = 300;
  const Planted& planted = GetParam();
  for (uint64_t seed = planted.first_seed; seed < planted.first_seed + kSeedsMax; ++seed) {
    WorldOptions options = WorldOptions::FromSeed(seed, Profile::kLinearizable);
    if (planted.bug == PlantedBug::kOneListVotes && !options.Moves()) continue;
    options.bug = planted.bug;
    if (std::ranges::count(RunWorld(options).violations, planted.invariant, &Violation::invariant) == 0) continue;
    std::cout << "found in seed " << seed << "\n";
    return;
  }
  FAIL() << "no seed shows it";
}

constexpr Planted kPlanted[] = {
    {"IgnoredPromises", PlantedBug::kIgnoredPromises, "I27", 345},
    {"UnaskedPromises", PlantedBug::kUnaskedPromises, "I5", 83},
    {"UnconfirmedReads", PlantedBug::kUnconfirmedReads, "I27", 45},
    {"NoFirstRead", PlantedBug::kNoFirstRead, "I27", 16},
    {"NoRewrite", PlantedBug::kNoRewrite, "I27", 16},
    {"OneListVotes", PlantedBug::kOneListVotes, "I27", 4509},
    {"LostSignals", PlantedBug::kLostSignals, "I29", 11},
    {"UnnoticedGaps", PlantedBug::kUnnoticedGaps, "I29", 1},
    {"RepeatedWrites", PlantedBug::kRepeatedWrites, "I27", 33},
    {"SharedLocks", PlantedBug::kSharedLocks, "I28", 1},
    {"EarlyExpiry", PlantedBug::kEarlyExpiry, "I27", 7},
};

INSTANTIATE_TEST_SUITE_P(Rules, LinearizablePlantedTest, ::testing::ValuesIn(kPlanted),
                         [](const auto& test) { return std::string(test.param.name); });

}  // namespace linearizable_seeds_test
}  // namespace henge::sim
