// The copy of whole partitions, page by page, to a replica that lacks much (P15, P29).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/replica/shard_cluster.h"

namespace henge::node_test {
namespace partition_copy_test {

using coordinator_test::Put;
using coordinator_test::With;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;

// Member 1 recovers a partition.
class CopyCluster : public ShardCluster {
 public:
  explicit CopyCluster(PartitionId partition, AntiEntropyOptions options = {}, BackgroundBudgetOptions background = {})
      : ShardCluster(
            {.trees = true, .anti_entropy = options, .background = background, .recovering_at_1 = {partition}}) {}

  void Store(uint32_t id, const RecordKey& key, const Object& object) {
    node(id).engine.records[key] = StoredRecord{.object = object.Encode()};
  }
  std::string Stored(uint32_t id, const RecordKey& key) {
    auto found = node(id).engine.records.find(key);
    return found == node(id).engine.records.end() ? "" : found->second.object;
  }
  void StartAntiEntropy() {
    for (auto& n : nodes) n->shard->StartAntiEntropy();
  }
  // Starts the shard anew. It knows `eras` of the partition that member 1 recovers.
  void StartWith(uint32_t id, PartitionId partition, const PartitionEras& eras) {
    Node& n = node(id);
    EntropyStart entropy;
    if (id == 1) entropy.recovery.recovering = {partition};
    entropy.settled = [&n](RecoveryNews news) { n.Note(std::move(news)); };
    ReapingStart reaping{.eras = std::vector<PartitionEras>(kPartitionCount)};
    reaping.eras[partition.value()] = eras;
    reaping.store = [this](PartitionId, const PartitionEras&, Closure written) { loop.Post(std::move(written)); };
    n.shard.reset();
    n.shard = std::make_unique<Shard>(CoordinatorOptions{.self = MemberId(id)},
                                      ShardEnvironment{clock, loop, n.random, *n.transport, n.tracer}, n.engine, ring,
                                      StampStart{}, 0, ShardHints{}, std::move(entropy), std::move(reaping));
  }
};

// Keys of one partition.
RecordKey Together(int i) { return Key("{p}" + std::to_string(i)); }

// Tells that all copies of its node are whole, or none.
struct LossTeller : PeerHandler {
  void Handle(MemberId, PeerRequest, MonotonicTime, ReplyFn reply) override {
    LossReport report;
    if (whole) report.whole.set();
    reply(PeerReply(ControlReply{report.Encode()}));
  }
  bool whole = true;
};

// The only other owner starts on an empty disk after it has shown its roots, or after it has shown its branches.
TEST(PartitionCopy, P15APeerThatLosesItsDiskDuringTheRoundIsNoSource) {
  for (const bool during_copy : {false, true}) {
    ShardCluster cluster({.members = 2, .trees = true});
    const RecordKey key = Together(0);
    cluster.node(2).engine.records[key] = {.object = MakeObject({{.store = 2, .counter = 1, .value = "v"}}).Encode()};
    LossTeller teller;
    cluster.node(2).shard->ServeControl(&teller);
    const auto wipe = [&] {
      cluster.node(2).engine.records.clear();
      teller.whole = false;
    };
    int calls = 0;
    cluster.tree_parameters = [&](TreeParameters*) {
      if (++calls != 3) return;
      // The second step runs after the peer has answered this call.
      during_copy ? cluster.loop.Post([&] { cluster.loop.Post(wipe); }) : wipe();
    };
    cluster.node(1).shard->MarkRecovering({key.partition});
    cluster.node(1).shard->StartAntiEntropy();
    cluster.loop.Pass(seconds(5));
    EXPECT_THAT(cluster.node(1).engine.records, IsEmpty());
    EXPECT_THAT(cluster.node(1).without_source, ElementsAre(key.partition)) << during_copy;
  }
}

// A partition of which much is missing comes in pages. What this node has is neither sent again nor lost (P29).
TEST(PartitionCopy, P29ACopyBringsOnlyWhatIsMissing) {
  constexpr int kRecords = 300;
  const PartitionId partition = Together(0).partition;
  CopyCluster cluster(partition, {.copy_page_bytes = 500});
  const Object object = MakeObject({{.store = 2, .counter = 1, .value = "v"}});
  const Object newer = MakeObject({{.store = 1, .counter = 1, .value = "w"}});
  for (int i = 0; i < kRecords; ++i) {
    cluster.Store(2, Together(i), object);
    cluster.Store(3, Together(i), object);
    if (i % 3 == 0) cluster.Store(1, Together(i), object);
  }
  cluster.Store(1, Together(1), newer);
  cluster.node(1).shard->StartAntiEntropy();
  cluster.loop.Pass(seconds(20));
  const AntiEntropyFigures figures = cluster.node(1).shard->anti_entropy().figures();
  EXPECT_EQ(figures.copied, 1u);
  EXPECT_GE(figures.repaired_here, uint64_t{kRecords} * 2 / 3);
  EXPECT_LE(figures.repaired_here, uint64_t{kRecords} * 2 / 3 + 2) << "the newer record meets that of each peer";
  EXPECT_THAT(cluster.node(1).whole, ElementsAre(partition));
  Object both = object;
  both.Merge(newer);
  for (int i = 0; i < kRecords; ++i) {
    const std::string expected = (i == 1 ? both : object).Encode();
    for (uint32_t id = 1; id <= 3; ++id) ASSERT_EQ(cluster.Stored(id, Together(i)), expected) << i << " on n" << id;
  }
}

// The two owners that have everything would only do the same work again.
TEST(PartitionCopy, APartitionThatAPeerRecoversIsLeftToIt) {
  const PartitionId partition = Together(0).partition;
  CopyCluster cluster(partition);
  for (int i = 0; i < 50; ++i) {
    for (uint32_t id : {2, 3}) cluster.Store(id, Together(i), MakeObject({{.store = 2, .counter = 1, .value = "v"}}));
  }
  cluster.Store(2, Key("elsewhere"), MakeObject({{.store = 2, .counter = 1, .value = "v"}}));
  cluster.node(2).shard->StartAntiEntropy();
  cluster.node(3).shard->StartAntiEntropy();
  cluster.loop.Pass(seconds(30));
  EXPECT_EQ(cluster.node(1).engine.records.size(), 1u) << "other partitions are repaired";
  cluster.node(1).shard->StartAntiEntropy();
  cluster.loop.Pass(seconds(5));
  EXPECT_EQ(cluster.node(1).engine.records.size(), 51u);
}

// A node whose disk fills up takes no copies, and goes on with them once there is space (P37).
TEST(PartitionCopy, P37ACopyWaitsForSpace) {
  const PartitionId partition = Together(0).partition;
  CopyCluster cluster(partition);
  for (uint32_t id : {2, 3}) cluster.Store(id, Together(0), MakeObject({{.store = 2, .counter = 1, .value = "v"}}));
  cluster.node(1).engine.disk = DiskClass::kNoCopies;
  cluster.StartAntiEntropy();
  cluster.loop.Pass(seconds(30));
  EXPECT_THAT(cluster.node(1).engine.records, IsEmpty());
  EXPECT_TRUE(cluster.Do(1, With(Put("w"), 3)).status.ok()) << "the space that is left belongs to the clients";
  cluster.node(1).engine.disk = DiskClass::kPlenty;
  cluster.loop.Pass(seconds(10));
  EXPECT_THAT(cluster.node(1).whole, ElementsAre(partition));
}

// A node with an empty disk learns of the rounds of reaping a moment after its first comparison (P24). It then still
// copies whole pages.
TEST(PartitionCopy, P24ACopyWaitsForTheErasOfTheOthers) {
  constexpr size_t kRecords = 50;
  const PartitionId partition = Together(0).partition;
  const PartitionEras eras{.known = Era(1), .proved = true, .era = Era(1), .floor = Era(1)};
  CopyCluster cluster(partition);
  for (uint32_t id : {2, 3}) {
    cluster.StartWith(id, partition, eras);
    for (size_t i = 0; i < kRecords; ++i) {
      cluster.Store(id, Together(static_cast<int>(i)), MakeObject({{.store = 2, .counter = 1, .value = "v"}}));
    }
  }
  cluster.StartWith(1, partition, {});
  cluster.node(1).shard->StartAntiEntropy();
  cluster.loop.Pass(seconds(2));
  EXPECT_THAT(cluster.node(1).engine.records, IsEmpty());
  cluster.node(1).shard->reaping().Learn({{partition, CatchUpWith({}, eras)}});
  cluster.loop.Pass(seconds(5));
  EXPECT_EQ(cluster.node(1).engine.records.size(), kRecords);
  EXPECT_THAT(cluster.node(1).whole, ElementsAre(partition));
  EXPECT_EQ(cluster.node(1).shard->anti_entropy().figures().leaves_scanned, 0u) << "record by record";
}

// A round that was given up in the middle leaves the owners with different stamps. A new member learns the newest one,
// and takes nothing older (P24).
TEST(PartitionCopy, P22AnOwnerWithAnOlderStampCatchesUpWithANewMember) {
  const PartitionId partition = Together(0).partition;
  const PartitionEras raised{.known = Era(1), .proved = true, .era = Era(1)};
  CopyCluster cluster(partition);
  cluster.StartWith(1, partition, {.known = Era(1), .era = Era(1), .floor = Era(1)});
  cluster.StartWith(2, partition, raised);
  cluster.StartWith(3, partition, {.known = Era(1), .proved = true});
  cluster.Store(3, Together(0), MakeObject({{.store = 2, .counter = 1, .value = "v"}}));
  cluster.StartAntiEntropy();
  const ClientReply written = cluster.Do(3, With(Put("w", Together(1).key), 3));
  EXPECT_TRUE(written.status.ok()) << written.status;
  cluster.loop.Pass(seconds(10));
  EXPECT_THAT(cluster.node(1).whole, ElementsAre(partition));
}

// The progress of a move follows the records that have come. The rest of the round may take long.
TEST(PartitionCopy, ACopyCountsWhileTheRoundGoesOn) {
  const PartitionId large = Together(0).partition;
  const RecordKey alone = Key("k");
  const Object object = MakeObject({{.store = 2, .counter = 1, .value = "v"}});
  CopyCluster cluster(large, {.copy_page_bytes = 500}, {.bytes_per_second_max = 3000});
  for (uint32_t id : {2, 3}) {
    for (int i = 0; i < 300; ++i) cluster.Store(id, Together(i), object);
    cluster.Store(id, alone, object);
  }
  Shard& shard = *cluster.node(1).shard;
  shard.MarkRecovering({alone.partition});
  shard.StartAntiEntropy();
  cluster.loop.Pass(seconds(1));
  EXPECT_THAT(shard.recovery().CopiedPartitions(), ElementsAre(alone.partition));
  EXPECT_THAT(cluster.node(1).whole, IsEmpty());
}

// Copies of a move may become very slow under load. But reads wait for an owner that has lost its data (P15).
TEST(PartitionCopy, AnOwnerRecoversWithABudgetOfItsOwnAlthoughAMoveIsPlanned) {
  const PartitionId partition = Together(0).partition;
  CopyCluster cluster(partition, {.copy_page_bytes = 500}, {.bytes_per_second_max = 3000});
  for (uint32_t id : {2, 3}) {
    for (int i = 0; i < 300; ++i) {
      cluster.Store(id, Together(i), MakeObject({{.store = 2, .counter = 1, .value = "v"}}));
    }
  }
  ClusterState state = cluster.ring->state();
  state.moves[partition].others = {MemberId(2), MemberId(3)};
  cluster.ring = std::make_shared<const Ring>(std::move(state));
  for (auto& n : cluster.nodes) n->shard->UpdateRing(cluster.ring);
  cluster.node(1).shard->StartAntiEntropy();
  cluster.loop.Pass(seconds(1));
  ASSERT_FALSE(cluster.node(1).engine.records.empty());
  ASSERT_LT(cluster.node(1).engine.records.size(), 300u);
  Shard& shard = *cluster.node(1).shard;
  EXPECT_GT(shard.rebuilding_budget().Take(1, cluster.clock.now), Duration(0)) << "it was not used";
}

TEST(PartitionCopy, ARebuildKeepsTheFloorOfAMoveWhileRequestsAreSlow) {
  CopyCluster cluster(Together(0).partition, {}, {.bytes_per_second_max = 9000, .move_floor_bytes_per_second = 3000});
  Shard& shard = *cluster.node(1).shard;
  for (int i = 0; i < 2000; ++i) {
    cluster.clock.now += std::chrono::milliseconds(10);
    for (BackgroundBudget* budget : {&shard.background(), &shard.rebuilding_budget()}) {
      budget->Take(100, cluster.clock.now);
      budget->ObserveForeground(seconds(1), cluster.clock.now);
    }
  }
  EXPECT_LT(shard.background().rate(), 3000);
  EXPECT_NEAR(shard.rebuilding_budget().rate(), 3000, 1);
}

TEST(PartitionCopy, AComparisonOfTwoEmptyNewOwnersIsNoCopy) {
  const PartitionId partition = Together(0).partition;
  CopyCluster cluster(partition);
  ClusterState state = cluster.ring->state();
  state.owners[partition.value()] = {MemberId(3)};
  state.moves[partition] = {.step = MoveStep::kCopying, .others = {MemberId(1), MemberId(2), MemberId(3)}};
  cluster.ring = std::make_shared<const Ring>(std::move(state));
  for (auto& n : cluster.nodes) n->shard->UpdateRing(cluster.ring);
  cluster.down = {3};
  cluster.node(1).shard->StartAntiEntropy();
  cluster.loop.Pass(seconds(5));
  EXPECT_GT(cluster.node(1).shard->anti_entropy().figures().rounds_equal, 0u);
  EXPECT_THAT(cluster.node(1).shard->recovery().CopiedPartitions(), IsEmpty());
}

// An operator who pauses the moves needs the disks and the network now, not once the present copies have ended.
TEST(PartitionCopy, APauseStopsACopyThatIsUnderWay) {
  constexpr size_t kRecords = 300;
  const PartitionId partition = Together(0).partition;
  CopyCluster cluster(partition, {.copy_page_bytes = 500}, {.bytes_per_second_max = 3000});
  for (uint32_t id : {2, 3}) {
    for (size_t i = 0; i < kRecords; ++i) {
      cluster.Store(id, Together(static_cast<int>(i)), MakeObject({{.store = 2, .counter = 1, .value = "v"}}));
    }
  }
  ClusterState state = cluster.ring->state();
  state.owners[partition.value()] = {MemberId(2), MemberId(3)};
  PartitionMove& move = state.moves[partition];
  move = {.step = MoveStep::kCopying, .others = {MemberId(1), MemberId(2), MemberId(3)}};
  const auto set_paused = [&](bool paused) {
    move.paused = paused;
    const auto ring = std::make_shared<const Ring>(state);
    for (auto& n : cluster.nodes) n->shard->UpdateRing(ring);
  };
  set_paused(false);
  cluster.node(1).shard->StartAntiEntropy();
  cluster.loop.Pass(seconds(1));
  set_paused(true);
  cluster.loop.Pass(seconds(1));  // the page that is under way
  const size_t copied = cluster.node(1).engine.records.size();
  EXPECT_GT(copied, 0u);
  cluster.loop.Pass(seconds(3));
  EXPECT_EQ(cluster.node(1).engine.records.size(), copied);
  EXPECT_LT(copied, kRecords);
  set_paused(false);
  cluster.loop.Pass(seconds(30));  // each record counts as 256 bytes
  EXPECT_EQ(cluster.node(1).engine.records.size(), kRecords);
  EXPECT_THAT(cluster.node(1).whole, ElementsAre(partition));
}

// Member 1 is a new owner. The old owner n3 can't list its records. The move goes on if n2, the other old owner, is
// whole and agrees with the copy. The records that n3 can still read come along.
TEST(PartitionCopy, P26ANewOwnerGoesOnWithoutADamagedOldOwnerIfAllOthersAgree) {
  const RecordKey key = Together(0);
  const PartitionId partition = key.partition;
  const Object older = MakeObject({{.store = 2, .counter = 1, .value = "v"}});
  const Object newer = MakeObject({{.store = 2, .counter = 2, .value = "w"}});
  for (const bool other_is_whole : {false, true}) {
    CopyCluster cluster(partition);
    ClusterState state = cluster.ring->state();
    state.owners[partition.value()] = {MemberId(2), MemberId(3)};
    state.moves[partition] = {.step = MoveStep::kCopying, .others = {MemberId(1), MemberId(2), MemberId(3)}};
    cluster.ring = std::make_shared<const Ring>(std::move(state));
    for (auto& n : cluster.nodes) n->shard->UpdateRing(cluster.ring);
    cluster.Store(2, key, older);
    cluster.Store(3, key, newer);
    cluster.node(3).engine.unreadable_leaves.insert({partition, SegmentOf(key.bucket, key.key)});
    if (!other_is_whole) cluster.node(2).shard->MarkRecovering({partition});
    cluster.node(1).shard->StartAntiEntropy();
    cluster.loop.Pass(seconds(20));
    EXPECT_EQ(cluster.node(1).tracer.events["PeerDataUnreadable"], 1);
    EXPECT_EQ(cluster.node(1).whole.size(), other_is_whole ? 1u : 0u);
    EXPECT_EQ(cluster.Stored(1, key), (other_is_whole ? newer : older).Encode());
  }
}

}  // namespace partition_copy_test
}  // namespace henge::node_test
