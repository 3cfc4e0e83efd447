// P28: a node gives up the records of a partition only once all who hold it have them.
#include "replica/moving/former_records.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/runtime/control_plane.h"
#include "replica/hints/leaf_service.h"
#include "tests/unit/replica/shard_cluster.h"

namespace henge::node_test {
namespace former_records_test {

using coordinator_test::Put;
using std::chrono::seconds;

// Four members; the key moves from its first three owners to one that had none of it.
class FormerRecordsTest : public testing::Test {
 protected:
  explicit FormerRecordsTest(BackgroundBudgetOptions background = {})
      : cluster_({.members = 4, .trees = true, .background = background}) {
    const std::span<const MemberId> owners = cluster_.ring->Owners(PartitionOf(kKey));
    former_ = owners.back().value();
    coordinator_ = owners.front().value();
    for (uint32_t id = 1; id <= 4; ++id) {
      if (!cluster_.ring->IsOwner(PartitionOf(kKey), MemberId(id))) new_ = id;
    }
    EXPECT_TRUE(cluster_.Do(coordinator_, Put("v", kKey)).status.ok());
  }

  // `closing`: the move is in its last step, not over.
  void Move(bool closing = false) {
    ClusterState state = cluster_.ring->state();
    const PartitionId partition = PartitionOf(kKey);
    state.version = StateVersion(2);
    state.epochs[partition.value()] = LayoutEpoch(2);
    if (closing) state.moves[partition] = {.step = MoveStep::kClosing, .others = state.owners[partition.value()]};
    state.owners[partition.value()].back() = MemberId(new_);
    Adopt(std::move(state));
  }

  void Adopt(ClusterState state) {
    cluster_.ring = std::make_shared<const Ring>(std::move(state));
    for (auto& node : cluster_.nodes) node->shard->UpdateRing(cluster_.ring);
    for (auto& leaves : leaves_) leaves->UpdateRing(cluster_.ring);
  }

  // From now on the members answer questions about their leaves.
  void ServeLeaves() {
    for (uint32_t id = 1; id <= 4; ++id) {
      ShardCluster::Node& node = cluster_.node(id);
      const ShardEnvironment environment{cluster_.clock, cluster_.loop, node.random, *node.transport, node.tracer};
      leaves_.push_back(std::make_unique<LeafService>(MemberId(id), environment, node.engine, cluster_.ring));
      planes_.push_back(std::make_unique<ControlPlane>());
      planes_.back()->Register(ControlKind::kLeaves, *leaves_.back());
      node.shard->ServeControl(planes_.back().get());
    }
  }

  // Gives all members the same `count` records of the partition.
  void Fill(int count) {
    const StoredRecord record = cluster_.node(former_).engine.records.at(Key(kKey));
    for (uint32_t id = 1; id <= 4; ++id) {
      auto& records = cluster_.node(id).engine.records;
      records.clear();
      for (int i = 0; i < count; ++i) records[Key("{k}" + std::to_string(i))] = record;
    }
  }

  bool Has(uint32_t id) const {
    const auto& records = cluster_.nodes[id - 1]->engine.records;
    return records.contains({PartitionOf(kKey), BucketId(1), kKey});
  }

  static constexpr char kKey[] = "k";
  const LeafId leaf_{PartitionOf(kKey), SegmentOf(BucketId(1), kKey)};
  std::vector<std::unique_ptr<LeafService>> leaves_;
  std::vector<std::unique_ptr<ControlPlane>> planes_;
  ShardCluster cluster_;
  uint32_t coordinator_ = 0, former_ = 0, new_ = 0;
};

TEST_F(FormerRecordsTest, SendsARecordToAllWhoHoldThePartitionThenDeletesIt) {
  ASSERT_TRUE(Has(former_));
  ASSERT_FALSE(Has(new_));
  Move();
  cluster_.loop.Pass(seconds(2));
  EXPECT_FALSE(Has(former_));
  EXPECT_TRUE(Has(new_));
  EXPECT_TRUE(Has(coordinator_));
  EXPECT_EQ(cluster_.node(former_).engine.ReadRoot(PartitionOf(kKey)), 0u);
}

TEST_F(FormerRecordsTest, KeepsItWhileOneOfThemIsAway) {
  cluster_.down.insert(new_);
  Move();
  cluster_.loop.Pass(seconds(20));
  EXPECT_TRUE(Has(former_));
  cluster_.down.clear();
  cluster_.loop.Pass(seconds(60));
  EXPECT_FALSE(Has(former_));
  EXPECT_TRUE(Has(new_));
}

// After a crash, deleted records may be back. The other members must not count the partition as empty before that is
// ruled out.
TEST_F(FormerRecordsTest, P28OneSyncMakesAllDeletionsOfAPartitionDurable) {
  Fill(100);
  FakeStoreEngine& engine = cluster_.node(former_).engine;
  const int before = engine.syncs;
  Move();
  ServeLeaves();
  cluster_.loop.Pass(seconds(2));
  EXPECT_TRUE(engine.records.empty());
  EXPECT_TRUE(engine.synced) << "the last deletion";
  EXPECT_EQ(engine.syncs - before, 1);
  EXPECT_EQ(engine.leaf_scans, 1) << "one pass finds all records but those of the last segment";
}

// One holder lacks some records of segments that are large enough to be listed.
TEST_F(FormerRecordsTest, P28ARecordThatOneListLacksIsSent) {
  Fill(2000);
  for (int i = 0; i < 20; ++i) cluster_.node(new_).engine.records.erase(Key("{k}" + std::to_string(i)));
  const int before = cluster_.merges;
  Move();
  ServeLeaves();
  cluster_.loop.Pass(seconds(2));
  EXPECT_TRUE(cluster_.node(former_).engine.records.empty());
  EXPECT_EQ(cluster_.node(new_).engine.records.size(), 2000u);
  EXPECT_LT(cluster_.merges - before, 3 * 40);
}

TEST_F(FormerRecordsTest, SendsWholeSegmentsIfAHolderGivesNoList) {
  Fill(2000);
  const RecordKey missed = Key("{k}0");
  cluster_.node(new_).engine.records.erase(missed);
  cluster_.node(coordinator_).engine.unreadable_leaves.insert({missed.partition, SegmentOf(missed.bucket, missed.key)});
  const int before = cluster_.merges;
  Move();
  ServeLeaves();
  cluster_.loop.Pass(seconds(2));
  EXPECT_TRUE(cluster_.node(new_).engine.records.contains(missed));
  EXPECT_GT(cluster_.merges - before, 3 * 2);
}

class SlowFormerRecordsTest : public FormerRecordsTest {
 protected:
  SlowFormerRecordsTest() : FormerRecordsTest({.bytes_per_second_max = 10 << 10}) {}
};

// Deletions keep a node as busy as copies do.
TEST_F(SlowFormerRecordsTest, DeletionsKeepToTheBudget) {
  Fill(1000);
  const auto& left = cluster_.node(former_).engine.records;
  Move();
  ServeLeaves();
  cluster_.loop.Pass(seconds(1));
  EXPECT_LT(left.size(), 1000u);
  EXPECT_GT(left.size(), 500u);
  cluster_.loop.Pass(seconds(20));
  EXPECT_TRUE(left.empty());
}

// Those who hold the partition then may lack the records.
TEST_F(SlowFormerRecordsTest, P28AnotherEpochEndsTheDeletionsOfEqualRecords) {
  Fill(1000);
  const auto& records = cluster_.node(former_).engine.records;
  Move();
  ServeLeaves();
  cluster_.loop.Pass(seconds(1));
  const size_t left = records.size();
  ASSERT_GT(left, 0u);
  ASSERT_LT(left, 1000u);
  ClusterState state = cluster_.ring->state();
  state.version = StateVersion(3);
  state.epochs[PartitionOf(kKey).value()] = LayoutEpoch(3);
  cluster_.down.insert(new_);
  Adopt(std::move(state));
  cluster_.loop.Pass(seconds(20));
  EXPECT_EQ(records.size(), left);
  cluster_.down.clear();
  cluster_.loop.Pass(seconds(60));
  EXPECT_TRUE(records.empty());
}

// Its return may take days.
TEST_F(FormerRecordsTest, SendsNobodyWhatHeHasWhileAnotherOneIsAway) {
  const int before = cluster_.merges;
  cluster_.down.insert(new_);
  Move();
  ServeLeaves();
  cluster_.loop.Pass(seconds(60));
  EXPECT_EQ(cluster_.merges, before);
  EXPECT_TRUE(Has(former_));
  cluster_.down.clear();
  cluster_.loop.Pass(seconds(60));
  EXPECT_FALSE(Has(former_));
  EXPECT_TRUE(Has(new_));
}

// They hold a later write, too, so their leaves differ from the former owner's for good.
TEST_F(FormerRecordsTest, SendsAChangedSegmentOnceWhileAHolderIsAway) {
  cluster_.down.insert(former_);
  ASSERT_TRUE(cluster_.Do(coordinator_, Put("w", kKey)).status.ok());
  cluster_.down = {new_};
  const int before = cluster_.merges;
  Move();
  ServeLeaves();
  cluster_.loop.Pass(seconds(2));
  const int sent = cluster_.merges;
  EXPECT_GT(sent, before);
  cluster_.loop.Pass(seconds(300));
  EXPECT_EQ(cluster_.merges, sent);
  EXPECT_TRUE(Has(former_));
  cluster_.down.clear();
  cluster_.loop.Pass(seconds(60));
  EXPECT_FALSE(Has(former_));
  EXPECT_TRUE(Has(new_));
}

// Others have acknowledged the records, but not the one that comes back while another one goes away.
TEST_F(FormerRecordsTest, SendsToAHolderThatComesBackWhileAnotherOneIsAway) {
  const uint32_t other = cluster_.ring->Owners(PartitionOf(kKey))[1].value();
  cluster_.down.insert(new_);
  Move();
  ServeLeaves();
  cluster_.loop.Pass(seconds(60));
  ASSERT_FALSE(Has(new_));
  cluster_.down = {other};
  cluster_.loop.Pass(seconds(60));
  EXPECT_TRUE(Has(new_));
  EXPECT_TRUE(Has(former_));
}

TEST_F(FormerRecordsTest, P37AHolderThatHasTheRecordNeedsNoSpaceForIt) {
  cluster_.node(coordinator_).engine.disk = DiskClass::kNoCopies;
  Move();
  cluster_.loop.Pass(seconds(2));
  EXPECT_FALSE(Has(former_));
  EXPECT_TRUE(Has(new_));
}

// An owner that was full for a while has missed a write. The space that it keeps for deletes is also for such writes.
// Without it, the move would not end, and no plan could free that disk.
TEST_F(FormerRecordsTest, P37AnOwnerTakesTheWriteThatItMissedAtTheEndOfAMove) {
  const uint32_t behind = cluster_.ring->Owners(PartitionOf(kKey))[1].value();
  cluster_.node(behind).engine.records.clear();
  cluster_.node(behind).engine.disk = DiskClass::kControlOnly;
  Move(/*closing=*/true);
  cluster_.loop.Pass(seconds(2));
  EXPECT_FALSE(Has(former_));
  EXPECT_TRUE(Has(behind));
}

// Nobody can send what nobody can read. It must not hold up the end of the move for ever.
TEST_F(FormerRecordsTest, DeletesWhatItCanNotReadOnceAllHoldersAgree) {
  cluster_.node(former_).engine.unreadable_leaves.insert(leaf_);
  cluster_.down.insert(new_);
  Move();
  ServeLeaves();
  cluster_.loop.Pass(seconds(20));
  EXPECT_TRUE(Has(former_)) << "one of the holders is away";
  cluster_.down.clear();
  // The new owner gets the record from the others, as its copy would.
  cluster_.node(new_).engine.records = cluster_.node(coordinator_).engine.records;
  cluster_.loop.Pass(seconds(60));
  EXPECT_EQ(cluster_.node(former_).engine.ReadRoot(PartitionOf(kKey)), 0u);
  EXPECT_TRUE(Has(coordinator_));
}

// The records of a segment can be gone and its leaf still count something: the hash of a record that is broken.
TEST_F(FormerRecordsTest, ALeafWithoutReadableRecordsDoesNotStay) {
  cluster_.node(former_).engine.drift[leaf_] = 77;
  Move();
  ServeLeaves();
  cluster_.loop.Pass(seconds(60));
  EXPECT_EQ(cluster_.node(former_).engine.ReadRoot(PartitionOf(kKey)), 0u);
}

TEST_F(FormerRecordsTest, KeepsItIfThePartitionComesBack) {
  const RingPtr before = cluster_.ring;
  cluster_.down.insert(new_);
  Move();
  cluster_.loop.Pass(seconds(2));
  for (auto& node : cluster_.nodes) node->shard->UpdateRing(before);
  cluster_.down.clear();
  cluster_.loop.Pass(seconds(60));
  EXPECT_TRUE(Has(former_));
}

}  // namespace former_records_test
}  // namespace henge::node_test
