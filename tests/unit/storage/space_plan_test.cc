#include "storage/rocksdb/database/plans/space_plan.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace henge {
namespace space_plan_test {

constexpr uint64_t kMib = uint64_t{1} << 20;
constexpr uint64_t kPlenty = uint64_t{1} << 40;

TEST(SpacePlanTest, TheCalmerAStoreIsTheMoreItRewrites) {
  const uint64_t dead = 100 * kMib;
  EXPECT_EQ(RewriteFactor({.seconds = 10, .written_bytes = 5 * kMib, .disk_is_short = true}, dead), 0u);
  EXPECT_EQ(RewriteFactor({.seconds = 10, .written_bytes = 5000, .replaced_bytes = 10 * kMib}, dead), 2u);
  EXPECT_EQ(RewriteFactor({.seconds = 10, .written_bytes = 5000, .replaced_bytes = 5000}, dead), 32u);
  EXPECT_EQ(RewriteFactor({.seconds = 10, .disk_is_short = true}, dead), 256u);
}

TEST(SpacePlanTest, FewDeadBytesAreNotWorthARewrite) {
  EXPECT_TRUE(IsWorthRewriting(10 * kMib, 320 * kMib, 32));
  EXPECT_FALSE(IsWorthRewriting(10 * kMib, 330 * kMib, 32));
  EXPECT_FALSE(IsWorthRewriting(1000, 0, 32));
  EXPECT_FALSE(IsWorthRewriting(10 * kMib, 0, 0));
}

TEST(SpacePlanTest, BlobFilesAreEmptiedUpToTheLastOneThatIsWorthIt) {
  std::vector<BlobFileUse> files = {{1, 60 * kMib, 0}, {2, 30 * kMib, 30 * kMib}, {3, 60 * kMib, kMib / 2}};
  EXPECT_EQ(BlobFilesToEmpty(files, kMib, kPlenty, 32), 2u);
  EXPECT_EQ(BlobFilesToEmpty(files, kMib, kPlenty, 2), 0u);
  EXPECT_EQ(BlobFilesToEmpty(files, 1000 * kMib, kPlenty, 32), 0u) << "the tables count, too";
  files[2].dead_bytes = 10 * kMib;
  EXPECT_EQ(BlobFilesToEmpty(files, kMib, kPlenty, 32), 3u);
}

TEST(SpacePlanTest, AStepFitsTheDisk) {
  const std::vector<BlobFileUse> files(100, {1, 60 * kMib, 4 * kMib});
  EXPECT_EQ(BlobFilesOfStep(files, kMib, kPlenty), 17u) << "a gibibyte";
  EXPECT_EQ(BlobFilesOfStep(files, kMib, 400 * kMib), 3u);
  EXPECT_EQ(BlobFilesOfStep(files, kMib, 70 * kMib), 1u);
  EXPECT_EQ(BlobFilesOfStep(files, kMib, 60 * kMib), 0u);
}

TEST(SpacePlanTest, ABusyStoreMovesValuesInSmallRoundsWhileManyAreDead) {
  const auto files_with = [](uint64_t dead) {
    return std::vector<BlobFileUse>(1000, {1, (100 - dead) * kMib, dead * kMib});
  };
  EXPECT_EQ(BlobFilesOfRound({}, kPlenty), 0u);
  EXPECT_EQ(BlobFilesOfRound(files_with(12), kPlenty), 0u);
  EXPECT_EQ(BlobFilesOfRound(files_with(13), kPlenty), 100u) << "a tenth";
  EXPECT_EQ(BlobFilesOfRound(files_with(50), kPlenty), 333u);
  EXPECT_EQ(BlobFilesOfRound(files_with(5), 9000 * kMib), 100u) << "the disk has no room for more dead values";
  EXPECT_TRUE(IsWorthHastening(files_with(13), 1000 * kMib));
  EXPECT_FALSE(IsWorthHastening(files_with(13), 10'000 * kMib)) << "most bytes are small values";
}

TEST(SpacePlanTest, ValuesLeaveTheTablesWhileTheDiskHasRoomForTheirGrowth) {
  constexpr uint64_t kGib = 1024 * kMib;
  EXPECT_EQ(SpareBytesForGrowth(0, 1000 * kGib, false), 0u);
  EXPECT_EQ(SpareBytesForGrowth(kGib, 1000 * kGib, false), 4 * kGib);
  EXPECT_EQ(SpareBytesForGrowth(kGib, 1000 * kGib, true), 6 * kGib);
  EXPECT_EQ(SpareBytesForGrowth(2000 * kGib, 1000 * kGib, false), 500 * kGib) << "bit by bit";
  EXPECT_EQ(SpareBytesForGrowth(20 * kGib, 10 * kGib, false), kSpareBytesForAnyGrowth);
}

TEST(SpacePlanTest, RangesFitTheDiskAndLeaveNoKeyOut) {
  const std::vector<TableUse> tables = {{"b", 60 * kMib}, {"d", 30 * kMib}, {"f", 60 * kMib}};
  EXPECT_EQ(RangesToCompact(tables, kPlenty).size(), 1u);
  EXPECT_EQ(RangesToCompact(tables, 0).size(), 3u);
  const std::vector<KeyRange> ranges = RangesToCompact(tables, 400 * kMib);
  ASSERT_EQ(ranges.size(), 2u);
  EXPECT_EQ(ranges[0].first, std::nullopt);
  EXPECT_EQ(ranges[0].last, "d");
  EXPECT_EQ(ranges[1].first, std::string("d\0", 2));
  EXPECT_EQ(ranges[1].last, std::nullopt);
}

}  // namespace space_plan_test
}  // namespace henge
