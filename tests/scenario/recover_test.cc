// P32: three of five nodes are lost forever. The two survivors go on as another cluster, and refuse a lost node that
// comes back late. A survivor that loses its disk later joins again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/fence.h"
#include "membership/topology/lost_member.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace recover_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Gives the command at `node` and waits for its result.
absl::StatusOr<RecoverResult> RecoverAt(Scene& scene, int node, bool force) {
  auto result = std::make_shared<absl::StatusOr<RecoverResult>>(absl::UnknownError("no end"));
  scene.node(node).Recover({.force = force}, seconds(5),
                           [result](absl::StatusOr<RecoverResult> end) { *result = std::move(end); });
  scene.Until([&] { return !absl::IsUnknown(result->status()); }, seconds(10));
  return *result;
}

class RecoverScene {
 public:
  explicit RecoverScene(uint64_t seed, EngineBug bug = EngineBug::kNone) : scene_({.seed = seed, .bug = bug}) {}

  Scene& scene() { return scene_; }

  // Lets n1, n3 and n5 lose power. Before and after that, writes values that n2 or n4 hold: as a record, or as a hint
  // if all owners are lost.
  void LoseTheMajority() {
    for (int i = 0; i < 40; ++i) {
      const std::string key = absl::StrCat("before-", i);
      Write(1 + i % 5, key, OwnedBy(key, 2) || OwnedBy(key, 4));
    }
    scene_.Run(seconds(2));
    scene_.node(2).PowerLoss();
    for (int i = 0; i < 40; ++i) {
      const std::string key = absl::StrCat("meanwhile-", i);
      if (OwnedBy(key, 4)) Write(4, key, /*survives=*/true);
    }
    scene_.Run(seconds(1));
    hints_of_n1_ = scene_.node(1).hint_figures().hints;
    for (int lost : {1, 3, 5}) scene_.node(lost).PowerLoss();
    scene_.Start(2);
    scene_.Run(seconds(15));
    for (int i = 0; i < 200 && hinted_ < 5; ++i) {
      const std::string key = absl::StrCat("hinted-", i);
      if (OwnedBy(key, 2) || OwnedBy(key, 4)) continue;
      Write(2, key, /*survives=*/true);
      hinted_ += values_.contains(key) ? 1 : 0;
    }
  }

  absl::StatusOr<RecoverResult> Recover(int node, bool force) { return RecoverAt(scene_, node, force); }

  ClusterId Cluster(int node) {
    return scene_.node(node).running() ? scene_.node(node).node().ring()->cluster() : ClusterId();
  }
  // Whether both survivors are in one new cluster, have compared their new partitions (P15), and keep no hints.
  bool Recovered() {
    return Cluster(2) == Cluster(4) && Cluster(2) != old() && Cluster(2) != ClusterId() &&
           scene_.node(2).EntropyFigures().recovering == 0 && scene_.node(4).EntropyFigures().recovering == 0 &&
           scene_.node(2).hint_figures().hints + scene_.node(4).hint_figures().hints == 0;
  }
  bool AwaitRecovered() {
    return scene_.Until([this] { return Recovered(); }, seconds(60));
  }
  // Repeats the command until the recovery is complete, as an operator does.
  bool Finish() {
    for (int attempt = 0; attempt < 10; ++attempt) {
      scene_.Run(seconds(3));
      for (int node : {2, 4}) {
        if (Cluster(node) == old() && Recover(node, true).ok()) break;
      }
      scene_.Run(seconds(2));
      if (Cluster(2) == Cluster(4) && Cluster(2) != old()) return AwaitRecovered();
    }
    return false;
  }
  // Acknowledged values that a survivor does not return, or does not store.
  std::vector<std::string> Missing() {
    std::vector<std::string> missing;
    for (const auto& [key, value] : values_) {
      for (int node : {2, 4}) {
        const ClientReply reply = scene_.Get(node, key, {.quorum = 2, .strict = true});
        if (reply.values != std::vector<std::string>{value}) {
          missing.push_back(absl::StrCat(key, " at n", node, ": ", reply.status.ToString()));
        } else if (scene_.Record(node, key).empty()) {
          missing.push_back(absl::StrCat(key, " is not stored at n", node));
        }
      }
    }
    return missing;
  }

  ClusterId old() const { return scene_.ring().cluster(); }
  uint64_t hints_of_n1() const { return hints_of_n1_; }
  int hinted() const { return hinted_; }
  const std::map<std::string, std::string>& values() const { return values_; }

 private:
  bool OwnedBy(const std::string& key, int node) const {
    const std::vector<int> owners = scene_.Owners(key);
    return std::find(owners.begin(), owners.end(), node) != owners.end();
  }
  // Notes an acknowledged value, if a survivor has a copy of it.
  void Write(int node, const std::string& key, bool survives) {
    const ClientReply reply = scene_.Put(node, key, "v-" + key, {.quorum = 2});
    if (reply.status.ok() && survives) values_[key] = "v-" + key;
  }

  Scene scene_;
  std::map<std::string, std::string> values_;
  uint64_t hints_of_n1_ = 0;
  int hinted_ = 0;
};

TEST(RecoverScenarioTest, P32TheSurvivorsHaveEveryAcknowledgedWriteOfTheirsAndGoOn) {
  RecoverScene run(1);
  Scene& scene = run.scene();
  run.LoseTheMajority();
  EXPECT_EQ(run.hinted(), 5) << "acknowledged with two hints: their only copies";
  ASSERT_GT(run.values().size(), 40u);
  const auto shown = run.Recover(2, false);
  ASSERT_TRUE(shown.ok()) << shown.status();
  EXPECT_GT(shown->plan.partitions_lost, 0);
  EXPECT_EQ(run.Cluster(2), run.old());
  const std::string context = scene.Get(2, run.values().begin()->first, {.quorum = 1}).context;

  scene.Forget();
  const auto done = run.Recover(2, true);
  ASSERT_TRUE(done.ok()) << done.status();
  EXPECT_THAT(done->unconfirmed, IsEmpty());
  ASSERT_TRUE(run.AwaitRecovered());
  for (int node : {2, 4})
    EXPECT_GT(scene.Count("PartitionsRecovered", node), 0) << "P15: its new partitions counted later";
  EXPECT_EQ(run.Cluster(2), done->plan.cluster);
  EXPECT_THAT(run.Missing(), IsEmpty());
  EXPECT_EQ(scene.Change(4, [](const ClusterState& s) { return CreateBucket(s, "b", ConflictPolicy::kSiblings, {}); }),
            absl::OkStatus());
  EXPECT_TRUE(scene.Put(4, "after", "v", {.quorum = 2, .strict = true}).status.ok());
  const absl::Status stale = scene.Put(2, run.values().begin()->first, "w", {.context = context}).status;
  EXPECT_EQ(stale.code(), absl::StatusCode::kInvalidArgument) << stale;
  EXPECT_THAT(std::string(stale.message()), HasSubstr("another cluster"));
  for (int survivor : {2, 4}) {
    const std::string alarm = absl::StrCat("PartitionsLost partitions=", done->plan.partitions_lost, " ");
    EXPECT_EQ(scene.Count(alarm + "partition=6554", survivor), 1) << "as many as the command has announced";
  }
  EXPECT_THAT(scene.Troubles("PartitionsLost"), IsEmpty());
}

TEST(RecoverScenarioTest, P32AnOldNodeThatComesBackIsFencedAndLosesNothing) {
  RecoverScene run(2);
  Scene& scene = run.scene();
  run.LoseTheMajority();
  ASSERT_GT(run.hints_of_n1(), 0u);
  ASSERT_TRUE(run.Recover(4, true).ok());
  ASSERT_TRUE(run.AwaitRecovered());
  const ClusterId recovered = run.Cluster(2);
  const auto held = std::find_if(run.values().begin(), run.values().end(), [&](const auto& one) {
    const std::vector<int> owners = scene.Owners(one.first);
    return std::find(owners.begin(), owners.end(), 1) != owners.end();
  });
  ASSERT_NE(held, run.values().end());
  ASSERT_TRUE(scene.Put(2, held->first, "newer", {.quorum = 2}).status.ok());
  const Object before = scene.Record(2, held->first);

  scene.Forget();
  scene.Start(1);
  scene.Run(seconds(30));
  EXPECT_EQ(run.Cluster(1), run.old());
  EXPECT_EQ(run.Cluster(2), recovered);
  EXPECT_GT(scene.Count("GossipRefused") + scene.Count("ForeignStateRefused"), 0);
  EXPECT_EQ(scene.Count("GivenUp", 1), 1);
  const ClientReply refused = scene.Get(1, held->first, {.quorum = 1});
  EXPECT_EQ(refused.status.code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(std::string(refused.status.message()), HasSubstr("was given up"));
  EXPECT_EQ(scene.Record(2, held->first), before) << "nothing of it was merged";
  EXPECT_EQ(scene.node(1).hint_figures().hints, run.hints_of_n1()) << "none of its hints was taken";
  EXPECT_FALSE(scene.Record(1, held->first).empty()) << "and it has what it had";
  EXPECT_EQ(scene.node(2).liveness()->entries().size(), 2u) << "itself and n4: n1 is no member";

  // Even a message with the right layout epoch is refused.
  absl::Status merged;
  const RecordKey key = scene.At(held->first);
  MergeRequest merge{.key = key, .epoch = scene.node(2).node().ring()->Epoch(key.partition)};
  merge.object = scene.Record(1, held->first).Encode();
  scene.node(2).HandlePeer(MemberId(1), std::move(merge), seconds(1),
                           [&merged](const absl::StatusOr<PeerReply>& reply) { merged = reply.status(); });
  scene.Run(seconds(1));
  EXPECT_EQ(merged.code(), absl::StatusCode::kPermissionDenied) << merged;
  EXPECT_THAT(scene.Troubles("GivenUp"), ::testing::Each(HasSubstr("PartitionsLost")));
}

// A survivor crashes at ten instants of the recovery. Repeating the command completes it.
TEST(RecoverScenarioTest, P32ACrashInTheMiddleAndARepetitionEndWithOneCluster) {
  int before = 0, after = 0;
  for (int i = 0; i < 10; ++i) {
    const int victim = i % 2 == 0 ? 4 : 2;
    RecoverScene run(10 + static_cast<uint64_t>(i));
    run.LoseTheMajority();
    run.scene().node(2).Recover({.force = true}, seconds(3), [](const absl::StatusOr<RecoverResult>&) {});
    // The recovery first waits for the time-out of the lost nodes, and then takes three round trips.
    run.scene().Run(milliseconds(1500 + 4 * i));
    run.scene().node(victim).PowerLoss();
    run.scene().Run(seconds(1));
    (run.Cluster(6 - victim) == run.old() ? before : after) += 1;
    run.scene().Start(victim);
    EXPECT_TRUE(run.Finish()) << "crash " << i;
    EXPECT_THAT(run.Missing(), IsEmpty()) << "crash " << i;
    EXPECT_THAT(run.scene().Troubles("PartitionsLost"), IsEmpty()) << "crash " << i;
  }
  EXPECT_GT(before, 0) << "some crashed before it was decided";
  EXPECT_GT(after, 0) << "and some afterwards";
}

class ReplacedDiskTest : public ::testing::TestWithParam<int> {};

// After the recovery, survivor n4 gets an empty disk. Its settings describe the first cluster, so it can't come back as
// n4. The others name the command that removes it, and it joins as a new member.
TEST_P(ReplacedDiskTest, P32ASurvivorWhoseDiskIsReplacedJoinsAgain) {
  constexpr int kKeys = 40;
  const int survivors = GetParam(), nodes = 2 * survivors + 1;  // those with even numbers survive
  Scene s({.nodes = nodes, .auto_commit_joins = true});
  for (int lost = 1; lost <= nodes; lost += 2) s.node(lost).PowerLoss();
  const auto has_left = [&s](int node, ClusterId cluster) {
    return s.node(node).running() && s.node(node).node().ring()->cluster() != cluster &&
           s.node(node).EntropyFigures().recovering == 0;
  };
  const ClusterId first = s.ring().cluster();
  const absl::Status recovered = RecoverAt(s, 2, true).status();
  ASSERT_TRUE(recovered.ok()) << recovered;
  for (int node = 2; node < nodes; node += 2) {
    ASSERT_TRUE(s.Until([&] { return has_left(node, first); }, seconds(60))) << node;
  }
  for (int i = 0; i < kKeys; ++i) {
    const ClientReply put = s.Put(2, absl::StrCat("k", i), "v", {.quorum = 2, .strict = true});
    ASSERT_TRUE(put.status.ok()) << put.status;
  }

  s.node(4).PowerLoss();
  s.node(4).Wipe();
  s.Start(4);
  s.Run(seconds(5));
  const RingPtr second = s.node(2).node().ring();
  EXPECT_EQ(s.node(4).node().ring()->cluster(), first) << "nobody tells it the new state";
  const std::string advice(CheckPeerCluster(second->state(), first, MemberId(4)).message());
  s.node(4).PowerLoss();
  if (survivors > 2) {
    EXPECT_THAT(advice, HasSubstr("'henge cluster remove n4 --force'"));
    const absl::Status removed = s.Change(2, RemoveLost("n4"));
    ASSERT_TRUE(removed.ok()) << removed;
  } else {
    EXPECT_THAT(advice, HasSubstr("'henge cluster recover --force'")) << "one of two voters decides nothing alone";
    const absl::Status alone = RecoverAt(s, 2, true).status();
    ASSERT_TRUE(alone.ok()) << alone;
    ASSERT_TRUE(s.Until([&] { return has_left(2, second->cluster()); }, seconds(60)));
  }

  const absl::StatusOr<int> joined = s.Join(2);
  ASSERT_TRUE(joined.ok()) << joined.status();
  const auto has_copies = [&] {
    const RingPtr ring = s.node(2).node().ring();
    return ring->IsOwner(PartitionId(0), MemberId(static_cast<uint32_t>(*joined))) && ring->state().moves.empty() &&
           s.node(*joined).EntropyFigures().recovering == 0;
  };
  ASSERT_TRUE(s.Until(has_copies, seconds(180)));
  for (int i = 0; i < kKeys; ++i) {
    const ClientReply read = s.Get(*joined, absl::StrCat("k", i), {.quorum = 1});
    EXPECT_EQ(read.values, std::vector<std::string>{"v"}) << "k" << i << ": " << read.status;
  }
  EXPECT_THAT(s.Troubles("PartitionsLost"), IsEmpty());
}

INSTANTIATE_TEST_SUITE_P(Survivors, ReplacedDiskTest, ::testing::Values(2, 3));

// Against the advice, the lost members come back, too. With them, the survivor that has lost its disk would be a
// majority of the first cluster, and clients would get the values from before the recovery.
TEST(RecoverScenarioTest, P32ASurvivorWhoseDiskIsReplacedServesNobodyFromBeforeTheRecovery) {
  Scene s;
  const std::string key = "key";
  ASSERT_TRUE(s.Put(1, key, "old", {.quorum = 3}).status.ok());
  for (int lost : {1, 3, 5}) s.node(lost).PowerLoss();
  const ClusterId first = s.ring().cluster();
  ASSERT_TRUE(RecoverAt(s, 2, true).ok());
  const auto recovered = [&s, first](int node) {
    return s.node(node).running() && s.node(node).node().ring()->cluster() != first;
  };
  ASSERT_TRUE(s.Until([&] { return recovered(2) && recovered(4); }, seconds(60)));

  s.node(4).PowerLoss();
  s.node(4).Wipe();
  for (int node : {1, 3, 4, 5}) s.Start(node);
  s.Run(seconds(20));
  for (int node : {1, 3, 4, 5}) {
    const ClientReply read = s.Get(node, key);
    EXPECT_EQ(read.status.code(), absl::StatusCode::kUnavailable) << "n" << node << ": " << read.status;
    const ClientReply written = s.Put(node, "new", "v");
    EXPECT_EQ(written.status.code(), absl::StatusCode::kUnavailable) << "n" << node << ": " << written.status;
  }
}

// Planted bug: the new state is acknowledged, but not stored. The survivors then don't start with it.
TEST(RecoverScenarioTest, P32AStateThatIsNotDurableIsNoticed) {
  RecoverScene run(3, EngineBug::kForgetStates);
  run.LoseTheMajority();
  const bool told = run.Recover(2, true).ok();
  EXPECT_FALSE(told && run.AwaitRecovered() && run.scene().Troubles("PartitionsLost").empty());
}

}  // namespace recover_test
}  // namespace henge::sim
