// Anti-entropy between three whole shards with stores in memory: what is repaired, left alone or refused.
#include "replica/antientropy/anti_entropy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/model/ring/slot.h"
#include "replica/antientropy/recovery_note.h"
#include "tests/unit/replica/shard_cluster.h"

namespace henge::node_test {
namespace anti_entropy_test {

using coordinator_test::Get;
using coordinator_test::Put;
using coordinator_test::With;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class Cluster : public ShardCluster {
 public:
  explicit Cluster(std::set<PartitionId> recovering_at_1 = {}, AntiEntropyOptions options = {},
                   BackgroundBudgetOptions background = {})
      : ShardCluster({.trees = true,
                      .anti_entropy = options,
                      .background = background,
                      .recovering_at_1 = std::move(recovering_at_1)}) {}

  void StartAntiEntropy() {
    for (auto& n : nodes) n->shard->StartAntiEntropy();
    loop.Run();
  }
  void Store(uint32_t id, const RecordKey& key, const Object& object) {
    node(id).engine.records[key] = StoredRecord{.object = object.Encode()};
  }
  std::string Stored(uint32_t id, const RecordKey& key) {
    auto found = node(id).engine.records.find(key);
    return found == node(id).engine.records.end() ? "" : found->second.object;
  }
  AntiEntropyFigures Sum() {
    AntiEntropyFigures sum;
    for (auto& n : nodes) sum.Add(n->shard->anti_entropy().figures());
    return sum;
  }
  absl::Status Ask(uint32_t from, uint32_t to, TreeRequest request) {
    absl::Status status;
    node(to).shard->Handle(MemberId(from), std::move(request), clock.now + seconds(1),
                           [&status](absl::StatusOr<PeerReply> reply) { status = reply.status(); });
    loop.Run();
    return status;
  }
};

// Different records become equal in both directions. After that nothing more is sent (I3, I16).
TEST(AntiEntropy, MakesReplicasEqualAndThenRepairsNothing) {
  Cluster cluster;
  const Object a = MakeObject({{.store = 1, .counter = 1, .value = "a"}});
  const Object b = MakeObject({{.store = 2, .counter = 1, .value = "b"}});
  cluster.Store(1, Key("only here"), a);
  cluster.Store(2, Key("differs"), a);
  cluster.Store(3, Key("differs"), b);
  cluster.StartAntiEntropy();
  cluster.loop.Pass(seconds(60));
  Object both = a;
  both.Merge(b);
  for (uint32_t id = 1; id <= 3; ++id) {
    EXPECT_EQ(cluster.Stored(id, Key("only here")), a.Encode()) << "n" << id;
    EXPECT_EQ(cluster.Stored(id, Key("differs")), both.Encode()) << "n" << id;
  }
  const AntiEntropyFigures before = cluster.Sum();
  EXPECT_GE(before.repaired_here + before.repaired_there, 4u);
  const int merges = cluster.merges;
  cluster.loop.Pass(seconds(60));
  const AntiEntropyFigures after = cluster.Sum();
  EXPECT_EQ(after.repaired_here + after.repaired_there, before.repaired_here + before.repaired_there);
  EXPECT_EQ(after.leaves_scanned, before.leaves_scanned);
  EXPECT_EQ(cluster.merges, merges);
  EXPECT_GT(after.rounds_equal, before.rounds_equal + 20) << "rounds must go on";
}

// Records that differ only in their version vectors are repaired, too (H29).
TEST(AntiEntropy, AContextAloneIsADifference) {
  Cluster cluster;
  Object older = MakeObject({{.store = 1, .counter = 1, .value = "v"}});
  Object newer = MakeObject({{.store = 1, .counter = 1, .value = "v"}, {.store = 2, .counter = 3, .value = "w"}});
  newer.Merge(older);
  cluster.Store(1, Key("k"), older);
  cluster.Store(2, Key("k"), newer);
  cluster.Store(3, Key("k"), newer);
  cluster.StartAntiEntropy();
  cluster.loop.Pass(seconds(60));
  EXPECT_EQ(cluster.Stored(1, Key("k")), newer.Encode());
}

// A write on its way looks like a difference, so a leaf is scanned only if it differs twice, some time apart.
TEST(AntiEntropy, ADifferenceThatEndsByItselfIsNotScanned) {
  Cluster cluster;
  const Object object = MakeObject({{.store = 1, .counter = 1, .value = "v"}});
  cluster.Store(1, Key("k"), object);
  cluster.StartAntiEntropy();
  for (int i = 0; i < 100 && cluster.Sum().rounds == cluster.Sum().rounds_equal; ++i) {
    cluster.loop.Pass(std::chrono::milliseconds(50));
  }
  ASSERT_GT(cluster.Sum().rounds, cluster.Sum().rounds_equal) << "one round must see the difference";
  EXPECT_EQ(cluster.Sum().leaves_scanned, 0u);
  cluster.Store(2, Key("k"), object);
  cluster.Store(3, Key("k"), object);
  cluster.loop.Pass(seconds(60));
  EXPECT_EQ(cluster.Sum().leaves_scanned, 0u);
  for (uint32_t id = 1; id <= 3; ++id) {
    for (const PeerEntropy& peer : cluster.node(id).shard->anti_entropy().PeerFigures()) {
      EXPECT_EQ(peer.leaves_differing, 0u);
      EXPECT_FALSE(peer.oldest_min.has_value());
      EXPECT_TRUE(peer.partitions.empty());
      EXPECT_TRUE(peer.finished.has_value());
    }
  }
}

PeerEntropy With2(Cluster& cluster) {
  for (const PeerEntropy& peer : cluster.node(1).shard->anti_entropy().PeerFigures()) {
    if (peer.peer == MemberId(2)) return peer;
  }
  return {};
}
uint64_t HashFor1(Cluster& cluster) {
  for (const PeerEntropy& peer : cluster.node(2).shard->anti_entropy().PeerFigures()) {
    if (peer.peer == MemberId(1)) return peer.hash;
  }
  return 0;
}

// What an operator is told: two nodes hold equal records exactly if their hashes are equal, whatever was compared when.
TEST(AntiEntropy, ThePairsHashesTellWhetherTheirRecordsAreEqualNow) {
  Cluster cluster;
  const Object object = MakeObject({{.store = 1, .counter = 1, .value = "v"}});
  cluster.Store(1, Key("k"), object);
  EXPECT_NE(With2(cluster).hash, HashFor1(cluster));
  EXPECT_FALSE(With2(cluster).finished.has_value()) << "never compared";
  cluster.Store(2, Key("k"), object);
  EXPECT_EQ(With2(cluster).hash, HashFor1(cluster));
}

// A difference that a comparison found must be gone before the nodes count as settled up to that comparison.
TEST(AntiEntropy, SettledIsWhatNoLaterComparisonFoundDifferent) {
  Cluster cluster;
  cluster.StartAntiEntropy();
  cluster.loop.Pass(seconds(20));
  ASSERT_TRUE(With2(cluster).settled.has_value());
  EXPECT_LT(*With2(cluster).settled, seconds(20));
  cluster.cut_replies = {{1, 2}};
  cluster.loop.Pass(seconds(60));
  EXPECT_GT(*With2(cluster).settled, seconds(50));
  EXPECT_TRUE(With2(cluster).unreachable);
  cluster.cut_replies.clear();
  cluster.loop.Pass(seconds(30));
  EXPECT_LT(*With2(cluster).settled, seconds(30));
  EXPECT_FALSE(With2(cluster).unreachable);
}

// An operator who waits needn't wait for the slow rounds: two looks, a bit more than half a second apart, are enough.
TEST(AntiEntropy, ComparesAtOnceWhenAsked) {
  Cluster cluster;
  cluster.StartAntiEntropy();
  const Object object = MakeObject({{.store = 1, .counter = 1, .value = "v"}});
  cluster.Store(1, Key("k"), object);
  for (int i = 0; i < 5; ++i) {
    for (auto& n : cluster.nodes) n->shard->anti_entropy().CompareNow();
    cluster.loop.Pass(std::chrono::milliseconds(200));
  }
  for (uint32_t id = 1; id <= 3; ++id) EXPECT_EQ(cluster.Stored(id, Key("k")), object.Encode()) << "n" << id;
  EXPECT_LT(*With2(cluster).settled, seconds(1));
}

// Trees with other parameters are refused, and the refusal is reported (H27).
TEST(AntiEntropy, H27TreesOfOtherParametersAreRefused) {
  Cluster cluster;
  TreeRequest request;
  request.parameters.cluster = cluster.ring->cluster();
  request.parameters.epoch = SharedWithOthers(*cluster.ring, MemberId(1), 1, 0).at(MemberId(2)).digest;
  EXPECT_TRUE(cluster.Ask(1, 2, request).ok());
  const auto refused = [&](TreeRequest bad, const char* why) {
    const absl::Status status = cluster.Ask(1, 2, std::move(bad));
    EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(why));
  };
  TreeRequest bad = request;
  bad.parameters.hash_version = 2;
  refused(bad, "hash");
  bad = request;
  bad.parameters.cluster = ClusterId(1);
  refused(bad, "cluster");
  bad = request;
  bad.parameters.epoch = LayoutEpoch(5);
  refused(bad, "layout");
  EXPECT_EQ(cluster.node(2).tracer.events["TreesNotComparable"], 3);
  EXPECT_EQ(cluster.node(2).shard->anti_entropy().figures().refused, 3u);
  bad = request;
  bad.level = TreeLevel::kRecords;
  bad.nodes = {0};
  bad.after_key = "of another partition";
  EXPECT_EQ(cluster.Ask(1, 2, bad).code(), absl::StatusCode::kInvalidArgument);
  bad.nodes = {0, 1};
  EXPECT_EQ(cluster.Ask(1, 2, bad).code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(cluster.node(2).tracer.events["TreesNotComparable"], 5) << "malformed requests are reported, too";
  EXPECT_EQ(cluster.node(2).shard->anti_entropy().figures().refused, 5u);
}

// Both sides of the refusal: neither changes anything, each reports it once, and each counts every attempt (H27).
TEST(AntiEntropy, H27APeerOfOtherParametersLosesNothingAndIsToldOnce) {
  Cluster cluster;
  const Object a = MakeObject({{.store = 1, .counter = 1, .value = "a"}});
  const Object b = MakeObject({{.store = 2, .counter = 1, .value = "b"}});
  cluster.Store(1, Key("k"), a);
  cluster.Store(2, Key("k"), b);
  cluster.tree_parameters = [](TreeParameters* parameters) { parameters->branches = 8; };
  cluster.StartAntiEntropy();
  cluster.loop.Pass(seconds(50));
  for (uint32_t id = 1; id <= 3; ++id) {
    const AntiEntropyFigures figures = cluster.node(id).shard->anti_entropy().figures();
    EXPECT_GE(figures.refused, 5u);
    EXPECT_GE(figures.rounds_refused, 5u);
    EXPECT_EQ(figures.rounds_refused, figures.rounds_failed);
    EXPECT_EQ(cluster.node(id).tracer.events["ExchangeRefused"], 2) << "once for each peer";
    EXPECT_EQ(cluster.node(id).tracer.events["TreesNotComparable"], 2) << "once a minute for each peer";
    for (const PeerEntropy& peer : cluster.node(id).shard->anti_entropy().PeerFigures()) {
      EXPECT_FALSE(peer.finished.has_value());
    }
  }
  EXPECT_EQ(cluster.Stored(1, Key("k")), a.Encode());
  EXPECT_EQ(cluster.Stored(2, Key("k")), b.Encode());
  cluster.tree_parameters = nullptr;
  cluster.loop.Pass(seconds(60));
  EXPECT_EQ(cluster.Stored(1, Key("k")), cluster.Stored(3, Key("k"))) << "an upgraded peer is compared again";
}

TEST(AntiEntropy, ALeafThatThePeerRepairsIsLeftToItForAMomentOnly) {
  TakenLeaves taken(seconds(2), 2);
  const LeafId leaf{PartitionId(7), 9};
  const MonotonicTime start{seconds(5)};
  EXPECT_FALSE(taken.IsTaken(MemberId(2), leaf, start));
  taken.Take(MemberId(2), leaf, start);
  EXPECT_TRUE(taken.IsTaken(MemberId(2), leaf, start + seconds(1)));
  EXPECT_FALSE(taken.IsTaken(MemberId(3), leaf, start)) << "the leaf is taken by another peer";
  for (int i = 0; i < 7; ++i) taken.Take(MemberId(2), leaf, start + seconds(i));
  EXPECT_FALSE(taken.IsTaken(MemberId(2), leaf, start + seconds(3))) << "asking again and again does not keep a leaf";
  taken.Take(MemberId(2), leaf, start + seconds(9));
  EXPECT_TRUE(taken.IsTaken(MemberId(2), leaf, start + seconds(9)));
  taken.Take(MemberId(3), leaf, start + seconds(9));
  taken.Take(MemberId(4), leaf, start + seconds(9));
  EXPECT_FALSE(taken.IsTaken(MemberId(4), leaf, start + seconds(9))) << "the table has room for two leaves";
  taken.Take(MemberId(4), leaf, start + seconds(90));
  EXPECT_TRUE(taken.IsTaken(MemberId(4), leaf, start + seconds(90)));
}

// The figures give bounds of the oldest missing write's age, and no convergence time before a repair.
TEST(AntiEntropy, FiguresSayWhatTheRoundsSaw) {
  Cluster cluster;
  cluster.node(1).shard->StartAntiEntropy();  // alone, so that no other node finds the difference first
  cluster.loop.Pass(seconds(30));
  const auto to_2 = [&] { return cluster.node(1).shard->anti_entropy().PeerFigures()[0]; };
  ASSERT_EQ(to_2().peer, MemberId(2));
  EXPECT_EQ(to_2().convergence, Duration(0));
  EXPECT_FALSE(to_2().oldest_min.has_value());
  cluster.Store(1, Key("k"), MakeObject({{.store = 1, .counter = 1, .value = "v"}}));
  const MonotonicTime written = cluster.clock.now;
  for (int i = 0; i < 1000 && to_2().leaves_differing == 0; ++i) cluster.loop.Pass(std::chrono::milliseconds(20));
  ASSERT_EQ(to_2().leaves_differing, 1u);
  const PeerEntropy seen = to_2();
  const Duration age = cluster.clock.now - written;
  EXPECT_LE(*seen.oldest_min, age);
  EXPECT_GE(*seen.oldest_max, age);
  EXPECT_LE(*seen.oldest_max, age + seconds(15)) << "not older than the round before";
  ASSERT_EQ(seen.partitions.size(), 1u);
  EXPECT_EQ(seen.partitions[0].partition, Key("k").partition);
  EXPECT_EQ(seen.convergence, std::nullopt) << "nothing was repaired yet";
  cluster.loop.Pass(seconds(30));
  EXPECT_EQ(to_2().convergence, Duration(0));
  cluster.Store(1, Key("k"), MakeObject({{.store = 1, .counter = 2, .value = "w"}}));
  for (int i = 0; i < 1000 && to_2().leaves_differing == 0; ++i) cluster.loop.Pass(std::chrono::milliseconds(20));
  ASSERT_EQ(to_2().leaves_differing, 1u);
  ASSERT_TRUE(to_2().convergence.has_value());
  EXPECT_GT(*to_2().convergence, seconds(3)) << "a peer's next round comes after a pause";
  EXPECT_LT(*to_2().convergence, seconds(30));
  cluster.down.insert(2);
  cluster.loop.Pass(seconds(10));
  EXPECT_EQ(to_2().convergence, std::nullopt) << "the last round with this peer failed";
}

// A long repair with one peer does not keep the others from being compared.
TEST(AntiEntropy, ALongRepairLeavesTheOtherPeersTheirTurn) {
  Cluster cluster({}, {.lanes = 1, .repair_time_max = seconds(5)}, {.bytes_per_second_max = 10});
  for (int i = 0; i < 30; ++i) {
    cluster.Store(1, Key("k" + std::to_string(i)), MakeObject({{.store = 1, .counter = 1, .value = "v"}}));
  }
  cluster.node(1).shard->StartAntiEntropy();
  cluster.loop.Pass(seconds(60));
  EXPECT_GT(cluster.node(2).engine.records.size(), 0u);
  EXPECT_GT(cluster.node(3).engine.records.size(), 0u);
  EXPECT_LT(cluster.node(2).engine.records.size(), 30u) << "there was no time to repair all records";
}

// Data moves away from a full disk, although that takes none of the newer records.
TEST(AntiEntropy, P37ARecoveryNeedsNoSpaceAtThePeer) {
  const RecordKey key = Key("k");
  const PartitionId partition = key.partition;
  Cluster cluster({partition});
  const Object older = MakeObject({{.store = 2, .counter = 1, .value = "v"}});
  const Object newer = MakeObject({{.store = 2, .counter = 2, .value = "w"}});
  for (uint32_t id : {1, 3}) cluster.Store(id, key, newer);
  cluster.Store(2, key, older);
  cluster.node(2).engine.disk = DiskClass::kControlOnly;
  cluster.node(1).shard->StartAntiEntropy();
  cluster.loop.Pass(seconds(20));
  EXPECT_THAT(cluster.node(1).whole, ElementsAre(partition));
  EXPECT_EQ(cluster.Stored(2, key), older.Encode());
}

// Only an operator can say that what the peer can't read is lost (P26).
TEST(AntiEntropy, H44ARecoveryThatWaitsForADamagedPeerNamesIt) {
  const RecordKey key = Key("k");
  const PartitionId partition = key.partition;
  Cluster cluster({partition});
  const Object older = MakeObject({{.store = 2, .counter = 1, .value = "v"}});
  for (uint32_t id : {1, 3}) cluster.Store(id, key, older);
  cluster.Store(2, key, MakeObject({{.store = 2, .counter = 2, .value = "w"}}));
  cluster.node(2).engine.unreadable_leaves.insert({partition, SegmentOf(key.bucket, key.key)});
  cluster.node(1).shard->StartAntiEntropy();
  cluster.loop.Pass(seconds(20));
  EXPECT_EQ(cluster.node(1).tracer.events["PeerDataUnreadable"], 1);
  EXPECT_THAT(cluster.node(1).whole, IsEmpty());
}

// A leaf with a broken block can't be scanned. The records that the peers list there mend it (H44, P35).
TEST(Scrub, H44ALeafThatCantBeScannedIsMendedFromThePeers) {
  Cluster cluster;
  const Object object = MakeObject({{.store = 1, .counter = 1, .value = "v"}});
  const Object newer = MakeObject({{.store = 3, .counter = 1, .value = "w"}});
  for (uint32_t id = 1; id <= 3; ++id) cluster.Store(id, Key("k"), object);
  ShardCluster::Node& n = cluster.node(1);
  n.engine.unreadable_leaves.insert({Key("k").partition, SegmentOf(BucketId(1), "k")});
  n.engine.unreadable.insert("k");
  n.engine.mended_by_writing = true;
  cluster.StartAntiEntropy();
  cluster.loop.Pass(seconds(30));
  EXPECT_GE(n.tracer.events["LeafUnreadable"], 1);
  EXPECT_EQ(n.tracer.events["LeafMended"], n.tracer.events["LeafUnreadable"]);
  EXPECT_EQ(n.shard->replica().figures().mended, 1u);
  EXPECT_GE(n.shard->scrub().figures().leaves_mended, 1u);
  EXPECT_TRUE(n.engine.unreadable.empty());
  // The block is still broken, but new writes of the peers to this leaf arrive all the same.
  cluster.Store(2, Key("k"), newer);
  cluster.Store(3, Key("k"), newer);
  cluster.loop.Pass(seconds(60));
  Object both = object;
  both.Merge(newer);
  EXPECT_EQ(cluster.Stored(1, Key("k")), both.Encode());
}

// Records of a bucket that is unknown here are left alone (P34).
TEST(AntiEntropy, RecordsOfUnknownBucketsAreNotExchanged) {
  Cluster cluster;
  RecordKey key = Key("k");
  key.bucket = BucketId(99);
  cluster.Store(1, key, MakeObject({{.store = 1, .counter = 1, .value = "v"}}));
  cluster.StartAntiEntropy();
  cluster.loop.Pass(seconds(60));
  EXPECT_EQ(cluster.merges, 0);
  EXPECT_EQ(cluster.Sum().repaired_here, 0u);
  EXPECT_EQ(cluster.Stored(2, key), "");
}

// A replica that lost its data answers no reads, neither of peers nor of its own coordinator. It accepts merges (P15).
TEST(AntiEntropy, P15ARecoveringReplicaDoesNotCount) {
  const PartitionId partition = Key("k").partition;
  Cluster cluster({partition});
  const Object object = MakeObject({{.store = 2, .counter = 1, .value = "v"}});
  cluster.Store(2, Key("k"), object);
  cluster.Store(3, Key("k"), object);
  const ClientReply all = cluster.Do(2, With(Get(), 3));
  EXPECT_EQ(all.status.code(), absl::StatusCode::kDeadlineExceeded) << "it might be whole again in time";
  EXPECT_THAT(std::string(all.status.message()), HasSubstr("recovering"));
  const ClientReply own = cluster.Do(1, With(Get(), 1));
  EXPECT_THAT(own.values, ElementsAre("v")) << "its own empty record does not count: " << own.status;
  EXPECT_TRUE(cluster.Do(1, With(Put("w"), 3)).status.ok()) << "writes count";

  cluster.down.insert(3);
  cluster.StartAntiEntropy();
  cluster.loop.Pass(seconds(30));
  EXPECT_THAT(cluster.node(1).whole, IsEmpty()) << "n3 did not answer, and is not known to be dead";
  cluster.down.clear();
  cluster.loop.Pass(seconds(10));
  EXPECT_THAT(cluster.node(1).whole, ElementsAre(partition));
  EXPECT_EQ(cluster.Stored(1, Key("k")), cluster.Stored(2, Key("k")));
  EXPECT_TRUE(cluster.Do(2, With(Get(), 3)).status.ok());
}

// Nobody reads the records of a dropped bucket. Where one node has them and another does not, they would differ
// forever.
TEST(AntiEntropy, P34LeftoversOfADroppedBucketGoWhereTheyDiffer) {
  Cluster cluster;
  ClusterState state = cluster.ring->state();
  state.version = StateVersion(state.version.value() + 1);
  state.next_bucket_id = BucketId(9);
  cluster.ring = std::make_shared<const Ring>(std::move(state));
  for (auto& n : cluster.nodes) n->shard->UpdateRing(cluster.ring);
  RecordKey dropped = Key("k");
  dropped.bucket = BucketId(5);
  for (uint32_t id : {1, 2}) cluster.Store(id, dropped, MakeObject({{.store = 1, .counter = 1, .value = "v"}}));
  cluster.StartAntiEntropy();
  cluster.loop.Pass(seconds(30));
  for (auto& n : cluster.nodes) EXPECT_THAT(n->engine.records, IsEmpty());
}

// Only strict reads wait for a dead owner. A comparison before the loss proves nothing (P15).
TEST(AntiEntropy, P15ALossWhileRunningIsNotedAndEnds) {
  Cluster cluster;
  cluster.down.insert(3);
  auto liveness = std::make_shared<LivenessSnapshot>(
      std::vector<LivenessSnapshot::Entry>{{.member = MemberId(3), .liveness = Liveness::kDead}});
  for (auto& n : cluster.nodes) n->shard->UpdateLiveness(liveness);
  cluster.StartAntiEntropy();
  cluster.loop.Pass(seconds(20));
  const PartitionId partition = Key("k").partition;
  cluster.node(1).shard->MarkRecovering({partition});
  EXPECT_THAT(cluster.node(1).lost, ElementsAre(partition));
  EXPECT_EQ(cluster.node(1).shard->anti_entropy().figures().recovering, 1u);
  cluster.loop.Pass(seconds(2));
  EXPECT_EQ(cluster.node(1).shard->anti_entropy().figures().recovering, 0u);
  EXPECT_THAT(cluster.node(1).unconfirmed, ElementsAre(partition));
  EXPECT_THAT(cluster.node(1).whole, IsEmpty());
}

// The scrub finds a leaf that disagrees with its records, raises an alarm and computes the leaf anew, once (H28).
TEST(Scrub, H28ALeafThatDriftedIsComputedAnew) {
  Cluster cluster;
  const Object object = MakeObject({{.store = 1, .counter = 1, .value = "v"}});
  for (uint32_t id = 1; id <= 3; ++id) {
    cluster.Store(id, Key("k"), object);
    cluster.Store(id, Key("other"), object);
  }
  const LeafId leaf{Key("k").partition, SegmentOf(BucketId(1), "k")};
  ShardCluster::Node& n = cluster.node(1);
  n.engine.drift[leaf] = 0x77;
  cluster.StartAntiEntropy();
  cluster.loop.Pass(seconds(60));
  EXPECT_TRUE(n.engine.drift.empty());
  EXPECT_EQ(n.tracer.events["LeafDrifted"], 1);
  EXPECT_EQ(n.shard->scrub().figures().leaves_rewritten, 1u);
  EXPECT_EQ(cluster.node(2).shard->scrub().figures().leaves_rewritten, 0u);
  cluster.loop.Pass(seconds(60));
  EXPECT_GE(n.shard->scrub().figures().passes, 2u);
  EXPECT_EQ(n.shard->scrub().figures().leaves_rewritten, 1u);
  EXPECT_EQ(cluster.merges, 0) << "the records were always equal";
}

TEST(AntiEntropy, TheNoteOfRecoveringPartitionsOutlivesTheProcess) {
  ManualClock clock;
  ManualLoop loop{clock};
  FakeStoreEngine engine(loop, StoreId(1));
  EXPECT_THAT(*RecoveryNote::Load(engine), IsEmpty());
  const std::set<PartitionId> lost = {PartitionId(0), PartitionId(9), PartitionId(16383)};
  ASSERT_TRUE(RecoveryNote::Store(engine, lost).ok());
  EXPECT_EQ(*RecoveryNote::Load(engine), lost);
  RecoveryNote note(engine, loop, {.recovering = lost});
  note.Apply({.whole = {PartitionId(0)}});
  note.Apply({.whole = {PartitionId(9)}});  // while the first is being written
  note.Lost({PartitionId(8)});
  loop.Run();
  EXPECT_EQ(*RecoveryNote::Load(engine), (std::set<PartitionId>{PartitionId(8), PartitionId(16383)}));
  ASSERT_TRUE(engine.WriteMeta("recovering", "strange").ok());
  EXPECT_EQ(RecoveryNote::Load(engine).status().code(), absl::StatusCode::kFailedPrecondition);
}

}  // namespace anti_entropy_test
}  // namespace henge::node_test
