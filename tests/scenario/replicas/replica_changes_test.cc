// Changes of N on whole nodes: a write that a majority had under the old N must stay visible under the new N (P58,
// P59).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/replica_count.h"
#include "membership/topology/replica_change.h"
#include "membership/topology/topology_changes.h"
#include "tests/sim/checkers/move_watch.h"
#include "tests/sim/cluster/scene.h"
#include "tests/sim/everything/everything.h"
#include "tests/sim/sites/site_scenes.h"

namespace henge::sim::replica_changes_test {

using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;

constexpr char kLocks[] = "locks";

// Returns the ring of n1. That node stays up in all these tests, and drives the moves.
RingPtr RingOf(Scene& scene) { return scene.node(1).node().ring(); }

void BeginChange(Scene& scene, uint32_t replicas) {
  ASSERT_EQ(scene.Change(1, SetReplicas(replicas)), absl::OkStatus());
  const absl::StatusOr<TopologyPlan> plan = PlanTopology(RingOf(scene)->state());
  ASSERT_TRUE(plan.ok()) << plan.status();
  ASSERT_EQ(scene.Change(1, CommitPlan(*plan, /*force=*/false)), absl::OkStatus());
}

void Change(Scene& scene, uint32_t replicas) {
  ASSERT_NO_FATAL_FAILURE(BeginChange(scene, replicas));
  ASSERT_TRUE(scene.Until([&scene] { return scene.Settled(); }, minutes(3)));
  ASSERT_FALSE(ChangesReplicas(RingOf(scene)->state()));
}

// A cluster in which a key's owners are about to be reduced from five to three. Two of the owners that will stay are
// cut off from the other three owners. The group of three is a majority before the change, and the group of two is a
// majority after it. Node n1 doesn't own the key, and reaches all nodes.
class FallingScene {
 public:
  explicit FallingScene(PlantedBug bug = PlantedBug::kNone) : scene_(OptionsOf(bug, &watch_)) {
    watch_.OnNewVersion([this](const Ring& before, const Ring& now) { moves_.OnVersion(before, now); });
    const auto create = [](const ClusterState& state) {
      return CreateBucket(state, kLocks, ConflictPolicy::kNone, {});
    };
    EXPECT_EQ(scene_.Change(1, create), absl::OkStatus());
    const ClusterState state = RingOf(scene_)->state();
    const Assignment planned = PlanTopology(*SetReplicas(3)(state))->owners;
    for (int number = 0; key_.empty(); ++number) {
      const std::string key = absl::StrCat("key", number);
      const PreferenceList& stayers = planned[PartitionOf(key).value()];
      if (IsListed(state.owners[PartitionOf(key).value()], MemberId(1)) || IsListed(stayers, MemberId(1))) continue;
      key_ = key;
      behind_ = {static_cast<int>(stayers[0].value()), static_cast<int>(stayers[1].value())};
      third_ = static_cast<int>(stayers[2].value());
    }
    scene_.Run(seconds(2));
  }

  void CutTheTwoOff() {
    for (int node = 2; node <= scene_.size(); ++node) {
      if (std::ranges::count(behind_, node) > 0) continue;
      for (const int cut_off : behind_) scene_.CutBoth(cut_off, node);
    }
  }

  ClientRequest OnLock(ClientOp op) const {
    ClientRequest request = scene_.RequestOf(op, key_, "", {.bucket = kLocks});
    request.patient = true;
    request.delta = op == ClientOp::kIncrement ? 1 : 0;
    return request;
  }
  ClientReply Call(int node, const ClientRequest& request) { return scene_.Call(node, request, seconds(4)); }

  // Writes while two of the five owners are cut off. The other three then have the counter at 2 and the versioned key
  // at "new". The two cut-off owners still have 1 and "old".
  void WriteBesideTheTwo() {
    const ClientReply old = scene_.Put(third_, key_, "old", {.quorum = 5, .strict = true});
    ASSERT_EQ(old.status, absl::OkStatus());
    ASSERT_EQ(Call(third_, OnLock(ClientOp::kIncrement)).number, 1);
    scene_.Run(seconds(1));
    CutTheTwoOff();
    ASSERT_EQ(Call(third_, OnLock(ClientOp::kIncrement)).number, 2);
    // n1 is cut off too, because it would keep a hint and pass the write on.
    scene_.CutBoth(third_, 1);
    ASSERT_EQ(scene_.Put(third_, key_, "new", {.context = old.context, .strict = true}).status, absl::OkStatus());
    scene_.Run(seconds(4));
    scene_.Heal();
    CutTheTwoOff();
  }

  Scene& scene() { return scene_; }
  const std::string& key() const { return key_; }
  int behind() const { return behind_[0]; }
  int third() const { return third_; }
  uint32_t replicas() { return RingOf(scene_)->state().ReplicasOf(PartitionOf(key_)); }
  const Violations& violations() const { return moves_.violations(); }

 private:
  // Lets all partitions move at once. Otherwise the moves that the network partition blocks would hold up the others.
  static SceneOptions OptionsOf(PlantedBug bug, StateWatch* watch) {
    SceneOptions options{.nodes = 6, .replicas = 5, .planted = bug, .watch = watch};
    options.moves.under_way_max = options.moves.under_way_small_max = kPartitionCount;
    return options;
  }

  StateWatch watch_;
  Scene scene_;
  MoveWatch moves_{scene_.monitor(), [this] { return std::vector(key_.empty() ? 0 : 1, scene_.At(key_)); }};
  std::string key_;
  std::vector<int> behind_;
  int third_ = 0;
};

TEST(ReplicaChangeScenario, P58TheQuorumFallsOnlyOnceThoseThatStayHaveEachWrite) {
  FallingScene falling;
  Scene& scene = falling.scene();
  ASSERT_NO_FATAL_FAILURE(falling.WriteBesideTheTwo());
  ASSERT_NO_FATAL_FAILURE(BeginChange(scene, 3));
  const auto gathers = [&] { return RingOf(scene)->Gathers(PartitionOf(falling.key()), MemberId(falling.behind())); };
  ASSERT_TRUE(scene.Until(gathers, minutes(1)));
  scene.Run(seconds(25));
  ASSERT_TRUE(gathers());
  scene.node(falling.behind()).Kill();
  scene.Start(falling.behind());
  scene.Run(seconds(25));
  EXPECT_EQ(falling.replicas(), 5U) << "a restart doesn't end the gathering";

  scene.Heal();
  ASSERT_TRUE(scene.Until([&scene] { return scene.Settled(); }, minutes(3)));
  EXPECT_EQ(falling.replicas(), 3U);
  falling.CutTheTwoOff();
  EXPECT_THAT(scene.Get(falling.behind(), falling.key(), {.strict = true}).values, ElementsAre("new"));
  EXPECT_THAT(falling.Call(falling.behind(), falling.OnLock(ClientOp::kGet)).values, ElementsAre("2"));
  EXPECT_THAT(falling.violations(), IsEmpty());
  EXPECT_THAT(scene.Troubles(), IsEmpty());
}

TEST(ReplicaChangeScenario, P58WithoutTheRuleAcknowledgedWritesAreMissed) {
  FallingScene falling(PlantedBug::kUngatheredCopies);
  Scene& scene = falling.scene();
  ASSERT_NO_FATAL_FAILURE(falling.WriteBesideTheTwo());
  ASSERT_NO_FATAL_FAILURE(BeginChange(scene, 3));
  const auto is_closing = [&] {
    const RingPtr ring = scene.node(falling.behind()).node().ring();
    const PartitionMove* const move = ring->MoveOf(PartitionOf(falling.key()));
    return move != nullptr && move->step == MoveStep::kClosing;
  };
  ASSERT_TRUE(scene.Until(is_closing, minutes(2)));
  scene.Run(seconds(1));
  EXPECT_THAT(scene.Get(falling.behind(), falling.key(), {.strict = true}).values, ElementsAre("old"));
  EXPECT_THAT(falling.Call(falling.behind(), falling.OnLock(ClientOp::kGet)).values, ElementsAre("1"));
  EXPECT_THAT(falling.violations(), Contains(Field(&Violation::invariant, "I14")));
}

// The two owners that were cut off have copied the record, but not the other owners' memory of recent writes, by which
// a retry is recognized (T8).
TEST(ReplicaChangeScenario, P58ARetryFromBeforeTheFallDoesNotCountTwice) {
  FallingScene falling;
  Scene& scene = falling.scene();
  falling.CutTheTwoOff();
  ClientRequest first = falling.OnLock(ClientOp::kIncrement);
  const SimTime sent_at = scene.scheduler().now();
  ASSERT_EQ(falling.Call(falling.third(), first).number, 1);
  for (int number = 2; number <= 4; ++number) {
    ASSERT_EQ(falling.Call(falling.third(), falling.OnLock(ClientOp::kIncrement)).number, number);
  }
  scene.Run(seconds(3));
  scene.Heal();
  ASSERT_NO_FATAL_FAILURE(Change(scene, 3));
  falling.CutTheTwoOff();
  first.retry = true;
  first.retry_age = scene.scheduler().now() - sent_at;
  EXPECT_EQ(falling.Call(falling.behind(), first).outcome, MutationOutcome::kUnknown);
  EXPECT_THAT(falling.Call(falling.behind(), falling.OnLock(ClientOp::kGet)).values, ElementsAre("4"));
}

TEST(ReplicaChangeScenario, P26WhatTwoOfThreeAcknowledgedOutlastsThemAmongFive) {
  Scene scene;
  std::string key = "key";
  while (std::ranges::count(scene.Owners(key), 1) > 0) key += "y";
  const std::vector<int> owners = scene.Owners(key);
  scene.node(owners[2]).Kill();
  ASSERT_EQ(scene.Put(owners[0], key, "value", {.strict = true}).status, absl::OkStatus());
  scene.Start(owners[2]);
  ASSERT_NO_FATAL_FAILURE(Change(scene, 5));
  scene.node(owners[0]).Kill();
  scene.node(owners[1]).Kill();
  EXPECT_THAT(scene.Get(1, key, {.strict = true}).values, ElementsAre("value"));
  EXPECT_THAT(scene.Troubles(), IsEmpty());
}

TEST(ReplicaChangeScenario, P32TheSurvivorsOfAChangeRecoverAndGoOn) {
  SceneOptions options;
  options.moves.under_way_max = options.moves.under_way_small_max = kPartitionCount / 4;
  Scene scene(options);
  std::vector<std::string> keys;
  for (int number = 0; keys.size() < 20; ++number) {
    const std::string key = absl::StrCat("key", number);
    if (std::ranges::min(scene.Owners(key)) > 2) continue;
    keys.push_back(key);
    ASSERT_EQ(scene.Put(1, key, key, {.quorum = 3}).status, absl::OkStatus());
  }
  ASSERT_NO_FATAL_FAILURE(BeginChange(scene, 5));
  ASSERT_TRUE(scene.Until([&] { return RingOf(scene)->state().ReplicasOf(PartitionId(0)) == 5; }, minutes(1)));
  for (const int lost : {3, 4, 5}) scene.node(lost).PowerLoss();
  scene.Run(seconds(15));
  const auto ended = std::make_shared<absl::Status>(absl::UnknownError("no end"));
  scene.node(1).Recover({.force = true}, seconds(5), [ended](const auto& result) { *ended = result.status(); });
  ASSERT_TRUE(scene.Until([&] { return ended->ok(); }, seconds(10))) << *ended;
  scene.Run(seconds(10));
  ASSERT_EQ(CountByReplicas(RingOf(scene)->state()).size(), 2U);
  EXPECT_TRUE(absl::IsFailedPrecondition(PlanTopology(RingOf(scene)->state()).status())) << "five need five members";
  ASSERT_NO_FATAL_FAILURE(Change(scene, 2));
  for (const std::string& key : keys) EXPECT_THAT(scene.Get(1, key, {.strict = true}).values, ElementsAre(key));
}

// A member that stops being an owner still has its journal of the writes that it has not yet sent to the other site
// (S7, S12).
TEST(ReplicaChangeScenario, WritesThatWaitForAnotherSiteCrossAfterEachChange) {
  constexpr int kKeys = 20;
  SiteScenes sites(/*seed=*/1, {});
  SceneOptions five = SmallSite();
  five.nodes = 5;
  const int east = sites.Found("east", five);
  const int west = sites.Found("west");
  ASSERT_EQ(sites.Init(east), absl::OkStatus());
  ASSERT_EQ(sites.Add(west, east), absl::OkStatus());
  ASSERT_EQ(sites.CreateShared(east, {.name = "carts"}), absl::OkStatus());
  ASSERT_EQ(sites.CreateShared(east, {.name = "web", .kind = "typed"}), absl::OkStatus());
  ASSERT_TRUE(sites.Until([&] { return sites.Serves(west, "carts") && sites.Serves(west, "web"); }, minutes(1)));
  int written = 0;
  for (const uint32_t replicas : {5U, 3U, 1U}) {
    sites.links().CutBoth(east, west);
    for (int i = 0; i < kKeys; ++i, ++written) {
      ASSERT_EQ(sites.Command(east, "web", {"INCR", "hits"}).integer, written + 1);
      ASSERT_EQ(sites.at(east).Put(1, absl::StrCat(written), "milk", {.bucket = "carts"}).status, absl::OkStatus());
    }
    ASSERT_NO_FATAL_FAILURE(Change(sites.at(east), replicas));
    sites.links().Heal();
    const int64_t now_ms = sites.WallMs();
    ASSERT_TRUE(sites.Until([&] { return sites.StatusOf(east, west).recovery_point_ms >= now_ms; }, minutes(3)));
    EXPECT_EQ(sites.Command(west, "web", {"GET", "hits"}).text, absl::StrCat(written)) << replicas;
    for (int i = 0; i < written; ++i) {
      EXPECT_THAT(sites.at(west).Get(1, absl::StrCat(i), {.bucket = "carts"}).values, ElementsAre("milk")) << i;
    }
  }
  EXPECT_THAT(sites.at(east).Troubles(), IsEmpty());
  EXPECT_THAT(sites.at(west).Troubles(), IsEmpty());
}

TEST(ReplicaChangeScenario, AllKindsOfBucketGoFromThreeCopiesToFiveAndBackUnderFaults) {
  const auto fits = [](const EverythingPlan& plan) {
    const auto is_aborted = [](const auto& change) { return change.aborts_after > Duration{0}; };
    return plan.has_faults() && plan.replicas == 3 && plan.replica_changes.size() == 2 &&
           plan.replica_changes[0].replicas == 5 && plan.replica_changes[1].replicas == 3 &&
           std::ranges::none_of(plan.replica_changes, is_aborted);
  };
  uint64_t seed = 1;
  while (!fits(EverythingPlan::FromSeed(seed))) ++seed;
  const RunResult result = RunEverything(EverythingPlan::FromSeed(seed));
  for (const Violation& v : result.violations) ADD_FAILURE() << seed << ": " << v.invariant << ": " << v.what;
  EXPECT_GT(result.replicas_raised, 0U);
  EXPECT_GT(result.replicas_lowered, 0U);
}

}  // namespace henge::sim::replica_changes_test
