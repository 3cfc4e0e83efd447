// P34: a node erases the records of a dropped bucket, also if its disk fails for a while.
#include "replica/reaping/dropped_records.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "tests/unit/replica/replica_rig.h"

namespace henge::node_test {
namespace dropped_records_test {

using std::chrono::minutes;
using std::chrono::seconds;

constexpr size_t kDropped = 100;

// One partition holds the key "k" of the default bucket, and the keys of the bucket "old".
class DroppedRecordsTest : public testing::Test {
 protected:
  explicit DroppedRecordsTest(BackgroundBudgetOptions background = {}) : budget_(background) {
    EXPECT_TRUE(rig_.engine.OpenTrees(rig_.ring->state().origin()).ok());
    rig_.Mint("v");
    rig_.loop.Run();
    Adopt(*CreateBucket(rig_.ring->state(), "old", ConflictPolicy::kSiblings, {}));
    const BucketId old = rig_.ring->state().FindBucket("old")->id;
    const StoredRecord record = rig_.engine.records.at(Key("k"));
    for (size_t i = 0; i < kDropped; ++i) rig_.engine.records[{PartitionOf("k"), old, absl::StrCat("{k}", i)}] = record;
    eraser_.Start();
  }

  void Adopt(ClusterState state) {
    rig_.ring = std::make_shared<const Ring>(std::move(state));
    rig_.replica->UpdateRing(rig_.ring);
    eraser_.UpdateRing(rig_.ring);
  }

  void Drop() { Adopt(*DropBucket(rig_.ring->state(), "old")); }

  // The records of the bucket "old".
  size_t Left() const { return rig_.engine.records.size() - rig_.engine.records.count(Key("k")); }

  const DroppedRecordsOptions options_;
  ReplicaRig rig_;
  BackgroundBudget budget_;
  DroppedRecords eraser_{
      options_,    {.self = MemberId(1)}, {rig_.clock, rig_.loop, rig_.random, rig_.transport, rig_.tracer},
      rig_.engine, *rig_.replica,         budget_,
      rig_.ring};
};

TEST_F(DroppedRecordsTest, ReadsTheStoreOnlyWhileItHasSuchRecords) {
  rig_.loop.Pass(minutes(20));
  EXPECT_EQ(rig_.engine.scans, 0);
  Drop();
  rig_.loop.Pass(minutes(20));
  EXPECT_EQ(Left(), 0u);
  EXPECT_TRUE(rig_.engine.records.contains(Key("k")));
  EXPECT_EQ(rig_.engine.scans, 1);
}

TEST_F(DroppedRecordsTest, ReadsOnlyThePartitionsThatHaveSuchRecords) {
  const StoredRecord record = rig_.engine.records.at(Key("k"));
  const BucketId old = rig_.ring->state().FindBucket("old")->id;
  for (int i = 0; i < 200; ++i) rig_.engine.records[Key(absl::StrCat("other", i))] = record;
  rig_.engine.records[{PartitionOf("other7"), old, "other7"}] = record;
  Drop();
  rig_.loop.Pass(minutes(20));
  EXPECT_EQ(rig_.engine.records.size(), 201u);
  EXPECT_EQ(rig_.engine.scans, 2);
}

TEST_F(DroppedRecordsTest, ReadsAnUnreadablePartitionAgainLater) {
  rig_.engine.scan_error = absl::DataLossError("a block is broken");
  Drop();
  rig_.loop.Pass(minutes(1));
  EXPECT_EQ(Left(), kDropped);
  EXPECT_EQ(rig_.engine.scans, 1);
  rig_.engine.scan_error = absl::OkStatus();
  rig_.loop.Pass(options_.retry_time);
  EXPECT_EQ(Left(), 0u);
}

TEST_F(DroppedRecordsTest, RepeatsErasuresThatFailed) {
  rig_.engine.unreadable = {"{k}7"};
  Drop();
  rig_.loop.Pass(minutes(1));
  EXPECT_EQ(Left(), 1u);
  rig_.engine.unreadable.clear();
  rig_.loop.Pass(options_.retry_time);
  EXPECT_EQ(Left(), 0u);
}

// After an erasure in a living bucket, the replica can't tell such versions from those that it has erased.
TEST_F(DroppedRecordsTest, TheReplicaStillNoticesThatItsStoreLacksVersionsThatItMinted) {
  Drop();
  rig_.loop.Pass(minutes(1));
  ASSERT_EQ(Left(), 0u);
  MergeRequest lost = rig_.MergeOf(rig_.Durable());
  lost.key = Key("{k}lost");
  rig_.Peer(std::move(lost));
  EXPECT_EQ(rig_.tracer.events["LifetimeClosed"], 1);
}

class SlowDroppedRecordsTest : public DroppedRecordsTest {
 protected:
  SlowDroppedRecordsTest() : DroppedRecordsTest({.bytes_per_second_max = 10 << 10}) {}
};

TEST_F(SlowDroppedRecordsTest, ErasuresKeepToTheBudget) {
  Drop();
  rig_.loop.Pass(options_.delay + seconds(4));
  EXPECT_LT(Left(), kDropped);
  EXPECT_GT(Left(), kDropped / 3);
  rig_.loop.Pass(seconds(20));
  EXPECT_EQ(Left(), 0u);
}

TEST_F(SlowDroppedRecordsTest, ErasuresKeepUpWithADatabaseThatIsFlushedAgainAndAgain) {
  const StoredRecord record = rig_.engine.records.at(Key("k"));
  for (int flush = 0; flush < 30; ++flush) {
    Drop();
    Adopt(*CreateBucket(rig_.ring->state(), "old", ConflictPolicy::kSiblings, {}));
    const BucketId bucket = rig_.ring->state().FindBucket("old")->id;
    for (size_t i = 0; i < 10 * kDropped; ++i) {
      rig_.engine.records[{PartitionOf("k"), bucket, absl::StrCat("{k}", i)}] = record;
      if (i % kDropped == 0) rig_.loop.Pass(seconds(1));
    }
  }
  EXPECT_LT(Left(), 100 * kDropped) << "a third of all that were written";
}

}  // namespace dropped_records_test
}  // namespace henge::node_test
