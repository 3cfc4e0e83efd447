// I30 to I37 under drawn faults: the checkers find a bug that is planted in each rule.
// `henge-sim --profile typed --seed N --plant BUG` shows the log of a seed.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <string>

#include "tests/sim/everything/everything.h"
#include "tests/sim/world.h"

namespace henge::sim {
namespace typed_seeds_test {

TEST(TypedSeedsTest, CorrectClustersAreClean) {
  TypedCounts all;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    WorldOptions options = WorldOptions::FromSeed(seed, seed % 2 == 0 ? Profile::kTyped : Profile::kCollections);
    // Turns off blackouts and upgrades, because they leave the outcome of each running command unknown, whatever the
    // nodes do. The long runs of `henge-sim` still include them.
    options.typed.blackouts = 0;
    options.typed.upgrades = false;
    const RunResult result = RunWorld(options);
    for (const Violation& v : result.violations) ADD_FAILURE() << seed << ": " << v.invariant << ": " << v.what;
    all.Add(result.typed);
  }
  EXPECT_GT(all.exclusive, 10 * all.unknown) << "the checker would allow nearly anything";
  EXPECT_GT(all.alone, 0U);
}

TEST(TypedSeedsTest, BucketsAreSwappedWhileClientsWork) {
  TypedCounts all;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const RunResult result = RunWorld(WorldOptions::FromSeed(seed, Profile::kSwaps));
    for (const Violation& v : result.violations) ADD_FAILURE() << seed << ": " << v.invariant << ": " << v.what;
    all.Add(result.typed);
  }
  EXPECT_GT(all.swaps, 3U);
  EXPECT_GT(all.long_jobs, 0U);
}

// A search saves time if it begins at a seed that is known to show the bug. It prints the seed that does.
bool SomeSeedOfEverythingShows(PlantedBug bug, const std::string& invariant, uint64_t first_seed = 1) {
  for (uint64_t seed = first_seed; seed <= 200; ++seed) {
    EverythingPlan plan = EverythingPlan::FromSeed(seed, bug);
    if (plan.has_faults() == (bug == PlantedBug::kFixedTimeouts)) continue;
    if (std::ranges::count(RunEverything(plan).violations, invariant, &Violation::invariant) > 0) {
      std::cout << invariant << ": found in seed " << seed << '\n';
      plan.bug = PlantedBug::kNone;
      return RunEverything(plan).violations.empty();
    }
  }
  return false;
}

// In these seeds a write is retried just after replicas have left its partition: by a fall of N to 2, by a move, and by
// a fall of N to 1. The replicas that stay have missed no entry, so they can tell that the write has not run.
TEST(EverythingSeedsTest, T30ARetryIsServedAfterAReplicaHasLeft) {
  for (const uint64_t seed : {154, 312, 571}) {
    EverythingPlan plan = EverythingPlan::FromSeed(seed, PlantedBug::kNone);
    plan.has_shops = false;  // Further clients would give the seeds other histories.
    const RunResult result = RunEverything(plan);
    for (const Violation& v : result.violations) ADD_FAILURE() << seed << ": " << v.invariant << ": " << v.what;
  }
}

TEST(EverythingSeedsTest, T49UnfencedCopiesAreFound) {
  EXPECT_TRUE(SomeSeedOfEverythingShows(PlantedBug::kUnfencedCopies, "I31"));
}

TEST(EverythingSeedsTest, T50FixedTimeoutsAreFound) {
  EXPECT_TRUE(SomeSeedOfEverythingShows(PlantedBug::kFixedTimeouts, "I47"));
}

TEST(EverythingSeedsTest, T51IgnoredDeparturesAreFound) {
  EXPECT_TRUE(SomeSeedOfEverythingShows(PlantedBug::kIgnoredDepartures, "I48"));
}

TEST(EverythingSeedsTest, T52UncutBackupsAreFound) {
  EXPECT_TRUE(SomeSeedOfEverythingShows(PlantedBug::kUncutBackups, "I36", 102));
}

struct Planted {
  const char* name;
  PlantedBug bug;
  const char* invariant;
  uint64_t first_seed;     // The first seed to try. This seed is known to show the bug, which saves time.
  const char* about = "";  // Text that the violation must contain. Setting it also selects Profile::kCollections.
};

class TypedPlantedTest : public ::testing::TestWithParam<Planted> {};

TEST_P(TypedPlantedTest, IsFound) {
  constexpr uint64_t kSeedsMax = 300;
  const Planted& planted = GetParam();
  const auto shows = [&planted](const Violation& found) {
    return found.invariant == planted.invariant && found.what.find(planted.about) != std::string::npos;
  };
  for (uint64_t seed = planted.first_seed; seed < planted.first_seed + kSeedsMax; ++seed) {
    Profile profile = *planted.about == 0 ? Profile::kTyped : Profile::kCollections;
    if (planted.bug >= PlantedBug::kForgottenFieldTimes || planted.invariant == std::string("I39"))
      profile = Profile::kSwaps;
    WorldOptions options = WorldOptions::FromSeed(seed, profile);
    options.bug = planted.bug;
    if (std::ranges::none_of(RunWorld(options).violations, shows)) continue;
    std::cout << "found in seed " << seed << "\n";
    return;
  }
  FAIL() << "no seed shows it";
}

constexpr Planted kPlanted[] = {
    {"IgnoredPromises", PlantedBug::kIgnoredPromises, "I31", 24},
    {"IgnoredRoots", PlantedBug::kIgnoredRoots, "P44", 1},
    {"UnconfirmedReads", PlantedBug::kUnconfirmedReads, "I31", 11},
    {"NoFirstRead", PlantedBug::kNoFirstRead, "I31", 2},
    {"MisnamedBatches", PlantedBug::kMisnamedBatches, "I56", 2},
    {"ForgottenJobs", PlantedBug::kForgottenJobs, "I30", 52},
    {"TornBatches", PlantedBug::kTornBatches, "I31", 2},
    {"AppliedAtOnce", PlantedBug::kAppliedAtOnce, "I36", 90},
    {"HastyAlone", PlantedBug::kHastyAlone, "I37", 2},
    {"UnjoinedCounters", PlantedBug::kUnjoinedHeads, "I30", 2},
    {"UnjoinedHashes", PlantedBug::kUnjoinedHeads, "I32", 2},
    {"UnjoinedSets", PlantedBug::kUnjoinedHeads, "I33", 24, "}set"},
    {"UnjoinedSortedSets", PlantedBug::kUnjoinedHeads, "I33", 11, "}zset"},
    {"UnjoinedScores", PlantedBug::kUnjoinedHeads, "I33", 1, "}scores"},
    {"UnjoinedLists", PlantedBug::kUnjoinedHeads, "I33", 2, "}list"},
    {"UnjoinedStreams", PlantedBug::kUnjoinedHeads, "I33", 6, "}stream"},
    {"UnjoinedHyperLogLogs", PlantedBug::kUnjoinedHeads, "I33", 4, "}visitors"},
    {"StalePages", PlantedBug::kStalePages, "I33", 6, "popped twice"},
    {"HeadlessPages", PlantedBug::kHeadlessPages, "I33", 2, "lost"},
    {"ForgottenRemovals", PlantedBug::kForgottenRemovals, "I33", 81, "back"},
    {"ForgottenClears", PlantedBug::kForgottenClears, "I33", 9, "}cleared: back"},
    {"ForgottenFieldTimes", PlantedBug::kForgottenFieldTimes, "I38", 2},
    {"HeadlessPieces", PlantedBug::kHeadlessPages, "I39", 1, "}bits"},
    {"UncopiedChanges", PlantedBug::kUncopiedChanges, "I31", 1},
};

INSTANTIATE_TEST_SUITE_P(Rules, TypedPlantedTest, ::testing::ValuesIn(kPlanted),
                         [](const auto& test) { return std::string(test.param.name); });

}  // namespace typed_seeds_test
}  // namespace henge::sim
