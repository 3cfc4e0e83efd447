// The sizes of the levels, for stores that are too large for a test.
#include "storage/rocksdb/database/plans/level_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <climits>
#include <random>

namespace henge::level_plan_test {

constexpr uint64_t kMib = uint64_t{1} << 20;
constexpr uint64_t kGib = uint64_t{1} << 30;
constexpr uint64_t kFirst = 256 * kMib;

LevelPlan PlanFor(const LevelBytes& sizes, uint64_t blob_bytes, const TableShare& share,
                  const LevelPlan& present = UsualLevels(kFirst)) {
  return PlanLevels(present, {sizes, blob_bytes, kFirst}, share);
}

TEST(LevelPlanTest, TheLastLevelHoldsNineTenthsOfSmallValues) {
  const LevelPlan plan = PlanFor({0, kFirst, kGib, 4 * kGib, 83 * kGib - kFirst}, 0, TableShare({88 * kGib, 0}));
  EXPECT_EQ(plan.targets[1], kFirst);
  EXPECT_NEAR(plan.targets[2], 1448 * kMib, kMib) << "halfway, by ratio";
  EXPECT_EQ(plan.targets[3], 8 * kGib);
  EXPECT_GT(plan.targets[4], 1000 * kGib);
  EXPECT_EQ(plan.table_bytes, 64 * kMib);
}

TEST(LevelPlanTest, TablesOfLargeValuesGetSmallLevels) {
  const LevelPlan plan = PlanFor({0, 2 * kMib, 10 * kMib, 208 * kMib}, 20 * kGib, TableShare({220 * kMib, 20 * kGib}));
  EXPECT_EQ(plan.targets[1], 4 * kMib);
  EXPECT_NEAR(plan.targets[2], 20 * kMib, kMib);
  EXPECT_EQ(plan.table_bytes, 2 * kMib);
}

TEST(LevelPlanTest, ASmallChangeLeavesThePlanAsItIs) {
  const TableShare share({220 * kMib, 20 * kGib});
  const LevelPlan plan = PlanFor({0, 2 * kMib, 10 * kMib, 208 * kMib}, 20 * kGib, share);
  EXPECT_EQ(PlanFor({0, kMib, 18 * kMib, 210 * kMib}, 21 * kGib, share, plan), plan);
}

// A terabyte of release 0.6 has 250 GiB in the level above the last one.
TEST(LevelPlanTest, ALevelShrinksBySlicesAndWaitsForTheCompactions) {
  LevelBytes sizes = {0, kFirst, 2560 * kMib, 25 * kGib, 250 * kGib, 750 * kGib};
  const TableShare share({1024 * kGib, 0});
  LevelPlan plan = PlanFor(sizes, 0, share);
  EXPECT_EQ(PlanFor(sizes, 0, share, plan), plan) << "nothing has moved";
  for (int look = 0; look < 1000; ++look) {
    for (size_t level = 1; level + 1 < kTableLevels; ++level) {
      const uint64_t excess = sizes[level] - std::min(sizes[level], plan.targets[level]);
      ASSERT_LE(excess, kGib) << level;
      sizes[level] -= excess;
      sizes[level + 1] += excess;
    }
    plan = PlanFor(sizes, 0, share, plan);
  }
  EXPECT_LT(sizes[4], sizes[5] / 8);
  EXPECT_EQ(sizes[6], 0u);
}

// Else the upper levels could refer to a new value of each key, and nothing would reach the last level.
TEST(LevelPlanTest, AStoreWithLargeValuesInItsTablesAdaptsAsItIsWritten) {
  TableShare share({20 * kGib, 0});
  const LevelBytes sizes = {0, kMib, 10 * kMib, 20 * kGib};
  share.NoteFlushed({3 * kMib, 256 * kMib}, 20 * kGib);
  EXPECT_EQ(PlanFor(sizes, 256 * kMib, share).targets[1], 4 * kMib);
  EXPECT_GT(PlanFor(sizes, 256 * kMib, share).targets[4], kGib) << "a few flushes prove little";
  for (int i = 0; i < 40; ++i) share.NoteFlushed({3 * kMib, 256 * kMib}, 20 * kGib);
  EXPECT_LT(PlanFor(sizes, 10 * kGib, share).targets[2], 64 * kMib);
}

TEST(LevelPlanTest, ExtremeStoresHaveTargetsForAllLevels) {
  for (const FileBytes store : {FileBytes{0, 0}, FileBytes{1, 100'000 * kGib}, FileBytes{100'000 * kGib, 0}}) {
    const LevelPlan plan = PlanFor({0, 0, 0, 0, 0, 0, store.tables}, store.blobs, TableShare(store));
    EXPECT_TRUE(std::is_sorted(plan.targets.begin(), plan.targets.end()));
    EXPECT_GE(plan.targets[1], 64u << 10);
  }
}

// Levels that are far too large, in any order, as after a change of the load.
TEST(LevelPlanTest, TheTargetsThatRocksDbComputesNeverFallAndMeetThePlan) {
  std::mt19937_64 random(1);
  const auto any_bytes = [&random] { return random() % 3 == 0 ? 0 : random() >> (22 + random() % 42); };
  LevelPlan plan = UsualLevels(kFirst);
  for (int look = 0; look < 20'000; ++look) {
    LevelBytes sizes;
    std::ranges::generate(sizes, any_bytes);
    plan = PlanFor(sizes, any_bytes(), TableShare({any_bytes(), any_bytes()}),
                   look % 20 == 0 ? UsualLevels(kFirst) : plan);
    uint64_t above = plan.targets[1];
    for (size_t level = 2; level < kTableLevels; ++level) {
      const int ratio = LevelRatios(plan)[level - 1];
      const uint64_t target =
          static_cast<uint64_t>(static_cast<double>(above) * kLevelRatioUnit) * static_cast<uint64_t>(ratio);
      ASSERT_GE(target, above) << look;
      ASSERT_TRUE(target >= plan.targets[level] || ratio == INT_MAX) << look;
      ASSERT_LE(target, plan.targets[level] + plan.targets[level] / 8) << look;
      above = target;
    }
  }
}

}  // namespace henge::level_plan_test
