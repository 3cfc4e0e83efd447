// Transactions, range operations and puts of absent keys under the faults of whole runs (I58 to I60).
// `henge-sim --profile P --seed N --verbose` shows the log of a seed.
#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>
#include <string>

#include "absl/strings/match.h"
#include "tests/sim/everything/everything.h"
#include "tests/sim/world.h"

namespace henge::sim::shop_seeds_test {

RunResult RunWithShops(Profile profile, uint64_t seed, PlantedBug bug) {
  if (profile == Profile::kEverything) return RunEverything(EverythingPlan::FromSeed(seed, bug));
  WorldOptions options = WorldOptions::FromSeed(seed, profile);
  options.bug = bug;
  options.shops_with_any_bug = true;
  return RunWorld(options);
}

TEST(ShopSeedsTest, CorrectClustersAreClean) {
  ShopCounts all;
  for (const Profile profile : {Profile::kTyped, Profile::kPlainWrites, Profile::kEverything}) {
    for (uint64_t seed = 11; seed <= 14; ++seed) {
      const RunResult result = RunWithShops(profile, seed, PlantedBug::kNone);
      for (const Violation& v : result.violations) ADD_FAILURE() << seed << ": " << v.invariant << ": " << v.what;
      all.Add(result.shops);
    }
  }
  for (const uint64_t count : {all.transactions, all.retried, all.refusals, all.snapshots, all.partial,
                               all.from_majority, all.counts, all.purges, all.claims_won, all.claims_refused}) {
    EXPECT_GT(count, 0U) << all.Describe();
  }
}

struct ShopBug {
  const char* name;
  PlantedBug bug;
  Profile profile;
  uint64_t first_seed;  // It is known to show the bug, which saves time.
  const char* invariant;
  const char* about = "";  // Text that the violation must contain.
};

class ShopPlantedTest : public ::testing::TestWithParam<ShopBug> {};

TEST_P(ShopPlantedTest, IsFound) {
  constexpr uint64_t kSeedsMax = 100;
  const ShopBug& planted = GetParam();
  const auto shows = [&planted](const Violation& found) {
    return found.invariant == planted.invariant && absl::StrContains(found.what, planted.about);
  };
  for (uint64_t seed = planted.first_seed; seed < planted.first_seed + kSeedsMax; ++seed) {
    if (std::ranges::none_of(RunWithShops(planted.profile, seed, planted.bug).violations, shows)) continue;
    std::cout << "found in seed " << seed << "\n";
    return;
  }
  FAIL() << "no seed shows it";
}

constexpr ShopBug kShopBugs[] = {
    {"TornTransactions", PlantedBug::kTornTransactions, Profile::kTyped, 1, "I58", "half a transaction"},
    {"TornReads", PlantedBug::kTornReads, Profile::kTyped, 1, "I58"},
    {"RecountedRetries", PlantedBug::kRecountedRetries, Profile::kTyped, 8, "I58"},
    {"MisnamedItems", PlantedBug::kMisnamedItems, Profile::kTyped, 1, "I58", "a refusal names"},
    {"EmptyListings", PlantedBug::kEmptyListings, Profile::kTyped, 3, "I58"},
    {"UnconfirmedPages", PlantedBug::kUnconfirmedReads, Profile::kTyped, 3, "I58", "after it was"},
    {"LateTypedDeletes", PlantedBug::kLateRangeDeletes, Profile::kTyped, 46, "I59", "is lost"},
    {"LateVersionedDeletes", PlantedBug::kLateRangeDeletes, Profile::kRanges, 3, "I59", "is lost"},
    {"UnboundedCounts", PlantedBug::kUnboundedRanges, Profile::kTyped, 3, "I59", "it counts"},
    {"UnboundedDeletes", PlantedBug::kUnboundedRanges, Profile::kRanges, 3, "I59", "is lost"},
    {"ForgottenClaims", PlantedBug::kForgottenClaims, Profile::kRanges, 3, "I60", "is back"},
    {"SharedLeases", PlantedBug::kSharedLeases, Profile::kRanges, 3, "I60", "has won beside another"},
};

INSTANTIATE_TEST_SUITE_P(Rules, ShopPlantedTest, ::testing::ValuesIn(kShopBugs),
                         [](const auto& test) { return std::string(test.param.name); });

}  // namespace henge::sim::shop_seeds_test
