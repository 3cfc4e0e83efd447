// A cluster goes from one release to the next, node by node, and back, while a client works. What only the newer
// release can do waits until nobody can go back (I24).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>

#include "core/model/ring/bucket_changes.h"
#include "membership/topology/lost_member.h"
#include "membership/topology/topology_changes.h"
#include "tests/sim/cluster/scene.h"
#include "tests/sim/world.h"

namespace henge::sim {
namespace upgrade_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr Duration kDelay = seconds(60);
constexpr Duration kForgetTime = 2 * kDelay;

class UpgradeScenario : public ::testing::Test {
 protected:
  static SceneOptions Options() {
    SceneOptions options{.nodes = 4};
    options.moves.forget_time = kForgetTime;
    options.upgrade = {.levels = kFirstRelease, .delay = kDelay, .pause = milliseconds(500)};
    return options;
  }

  ReleaseLevel LevelAt(int node) { return scene_.node(node).node().ring()->state().level; }
  bool AllWorkBy(ReleaseLevel level) {
    for (int n = 1; n <= scene_.size(); ++n) {
      if (scene_.node(n).running() && LevelAt(n) != level) return false;
    }
    return true;
  }

  // Ends the node in an orderly way and starts the other program, while a client writes.
  absl::Status Restart(int node, LevelRange levels) {
    bool stopped = false;
    scene_.node(node).ShutDown([&stopped] { stopped = true; });
    EXPECT_TRUE(scene_.Until([&stopped] { return stopped; }, seconds(20)));
    scene_.node(node).Install(levels);
    const absl::Status started = scene_.node(node).Start();
    scene_.Run(seconds(1));  // until the others have connected to it
    Write(node % 3 + 1);
    return started;
  }
  void UpgradeAll() {
    for (int n = 1; n <= 4; ++n) ASSERT_TRUE(Restart(n, kKnownLevels).ok()) << n;
  }
  void Write(int via) {
    const std::string value = "v" + std::to_string(++writes_);
    const ClientReply reply = scene_.Put(via, "key", value, {.context = context_});
    ASSERT_TRUE(reply.status.ok()) << reply.status;
    const ClientReply read = scene_.Get(via, "key", {.quorum = 2});
    ASSERT_TRUE(read.status.ok()) << read.status;
    ASSERT_EQ(read.values, std::vector<std::string>{value});
    context_ = read.context;
  }
  absl::StatusOr<UpgradeProgress> Order(int at, UpgradeDriver::Order order) {
    absl::StatusOr<UpgradeProgress> result = absl::DeadlineExceededError("the order does not end");
    bool done = false;
    scene_.node(at).node().OrderUpgrade(order, [&](absl::StatusOr<UpgradeProgress> progress) {
      result = std::move(progress);
      done = true;
    });
    scene_.Until([&done] { return done; }, seconds(30));
    return result;
  }

  bool IsHeldAt(int node) {
    const auto by_operator = [](const std::string& why) { return why.starts_with("an operator holds"); };
    return std::ranges::any_of(Order(node, UpgradeDriver::Order::kLook)->holds, by_operator);
  }

  Scene scene_{Options()};
  std::string context_;
  int writes_ = 0;
};

TEST_F(UpgradeScenario, I24TheNewReleaseWaitsForAllAndThenNobodyGoesBack) {
  EXPECT_TRUE(AllWorkBy(kLevelFirst));
  for (int n = 1; n <= 3; ++n) ASSERT_TRUE(Restart(n, kKnownLevels).ok());
  scene_.Run(2 * kDelay);
  EXPECT_TRUE(AllWorkBy(kLevelFirst));
  EXPECT_THAT(Order(1, UpgradeDriver::Order::kLook)->holds, ElementsAre(HasSubstr("n4 runs another release")));

  // Back and forth: the time begins anew.
  ASSERT_TRUE(Restart(4, kKnownLevels).ok());
  scene_.Run(kDelay / 2);
  ASSERT_TRUE(Restart(2, kFirstRelease).ok());
  scene_.Run(kDelay);
  EXPECT_TRUE(AllWorkBy(kLevelFirst));
  ASSERT_TRUE(Restart(2, kKnownLevels).ok());
  EXPECT_GT(scene_.Count("UpgradeReady"), 0) << "the announcement";
  EXPECT_EQ(scene_.Count("ReleaseRaised"), 0);
  ASSERT_TRUE(scene_.Until([this] { return AllWorkBy(kKnownLevels.newest); }, 2 * kDelay));
  EXPECT_EQ(scene_.Count("ReleaseRaised"), 4 * (std::ssize(AllLevels()) - 1)) << "each node, at each level";

  const absl::Status refused = Restart(3, kFirstRelease);
  EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()), HasSubstr("Install henged " + ReleaseOf(kKnownLevels.newest) + " again"));
  scene_.node(3).Install(kKnownLevels);
  EXPECT_TRUE(scene_.node(3).Start().ok());
  Write(3);
  EXPECT_THAT(scene_.Troubles(), IsEmpty());
}

TEST_F(UpgradeScenario, I24LinearizableBucketsWaitForTheLastNodeOfTheFormerRelease) {
  const auto create = [](const ClusterState& s) { return CreateBucket(s, "locks", ConflictPolicy::kNone, {}); };
  for (int n = 1; n <= 3; ++n) ASSERT_TRUE(Restart(n, kKnownLevels).ok());
  ASSERT_TRUE(Restart(4, {kLevelFirst, ReleaseLevel(2)}).ok());
  scene_.Run(3 * kDelay);
  const absl::Status refused = scene_.Change(1, create);
  EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()), HasSubstr("henge cluster upgrade"));
  ASSERT_TRUE(Restart(4, kKnownLevels).ok());
  ASSERT_TRUE(scene_.Until([this] { return AllWorkBy(kKnownLevels.newest); }, 2 * kDelay));
  EXPECT_EQ(scene_.Change(1, create), absl::OkStatus());
}

TEST_F(UpgradeScenario, ADeadMemberHoldsItUntilItIsRemoved) {
  UpgradeAll();
  scene_.node(4).TakeAway();
  scene_.Run(2 * kDelay);
  EXPECT_TRUE(AllWorkBy(kLevelFirst));
  EXPECT_THAT(Order(1, UpgradeDriver::Order::kLook)->holds, ElementsAre(HasSubstr("henge cluster remove n4 --force")));
  EXPECT_TRUE(absl::IsFailedPrecondition(Order(1, UpgradeDriver::Order::kFinish).status()));
  ASSERT_TRUE(scene_.Change(1, RemoveLost("n4")).ok());
  EXPECT_TRUE(scene_.Until([this] { return AllWorkBy(kKnownLevels.newest); }, 2 * kDelay));
}

// Gives the partitions of member 4 to the others. No partition has records yet.
absl::StatusOr<ClusterState> WithoutFourth(const ClusterState& state) {
  ClusterState next = state;
  next.FindMember(MemberId(4))->status = MemberStatus::kLeaving;
  for (size_t p = 0; p < next.owners.size(); ++p) {
    next.owners[p] = {MemberId(1), MemberId(2), MemberId(3)};
    next.epochs[p] = LayoutEpoch(state.version.value() + 1);
  }
  return next;
}

// It stops before it can tell that it knows of its removal. Later it starts again with its old program.
TEST_F(UpgradeScenario, P19ARemovedMemberThatHasStoppedHoldsItForAWhileAndNeverComesBack) {
  ASSERT_TRUE(scene_.Change(1, WithoutFourth).ok());
  const auto fourth = [this] { return scene_.node(1).node().ring()->state().FindMember(MemberId(4)); };
  const auto removed = [&] { return fourth() == nullptr || fourth()->status == MemberStatus::kRemoved; };
  ASSERT_TRUE(scene_.Until(removed, seconds(60)));
  ASSERT_NE(fourth(), nullptr);
  scene_.node(4).PowerLoss();
  ASSERT_TRUE(scene_.Until([this] { return scene_.Settled(); }, seconds(60)));
  for (int n = 1; n <= 3; ++n) ASSERT_TRUE(Restart(n, kKnownLevels).ok()) << n;
  EXPECT_THAT(Order(1, UpgradeDriver::Order::kLook)->holds, ElementsAre(HasSubstr("n4 has left")));
  ASSERT_TRUE(scene_.Until([this] { return AllWorkBy(kKnownLevels.newest); }, 2 * kForgetTime + 2 * kDelay));
  EXPECT_EQ(fourth(), nullptr);

  ASSERT_TRUE(scene_.node(4).Start().ok());
  scene_.Run(seconds(10));
  EXPECT_TRUE(absl::IsUnavailable(scene_.Get(4, "key").status)) << "it serves nobody";
  Write(1);
  EXPECT_EQ(fourth(), nullptr);
  EXPECT_THAT(scene_.Troubles("GivenUp"), IsEmpty());
}

TEST_F(UpgradeScenario, TheTimeRunsOnWhileSingleMembersRestart) {
  UpgradeAll();
  // No process lives as long as the time takes.
  for (int i = 1; i <= 9; ++i) {
    scene_.Run(kDelay / 6);
    ASSERT_TRUE(Restart(i % 4 + 1, kKnownLevels).ok());
  }
  EXPECT_TRUE(AllWorkBy(kKnownLevels.newest));
}

TEST_F(UpgradeScenario, AnOperatorDecidesWhen) {
  UpgradeAll();
  // A member that has just started again knows how little time is left.
  scene_.Run(kDelay / 2);
  ASSERT_TRUE(Restart(3, kKnownLevels).ok());
  scene_.Run(seconds(2));
  const absl::StatusOr<UpgradeProgress> looked = Order(3, UpgradeDriver::Order::kLook);
  ASSERT_TRUE(looked.ok());
  EXPECT_LT(looked->left.value_or(kDelay), kDelay * 2 / 3);
  ASSERT_TRUE(Order(2, UpgradeDriver::Order::kHold).ok());
  // The hold outlives restarts.
  for (int n = 1; n <= 4; ++n) ASSERT_TRUE(Restart(n, kKnownLevels).ok());
  scene_.Run(3 * kDelay);
  EXPECT_TRUE(AllWorkBy(kLevelFirst));
  EXPECT_THAT(Order(3, UpgradeDriver::Order::kFinish).status().message(), HasSubstr("henge cluster upgrade resume"));
  const absl::StatusOr<UpgradeProgress> resumed = Order(3, UpgradeDriver::Order::kResume);
  ASSERT_TRUE(resumed.ok());
  EXPECT_THAT(resumed->holds, IsEmpty());
  // Two orders at once both end well, although only one of them raises the level.
  absl::StatusOr<UpgradeProgress> other = absl::DeadlineExceededError("the order does not end");
  scene_.node(2).node().OrderUpgrade(UpgradeDriver::Order::kFinish, [&other](absl::StatusOr<UpgradeProgress> progress) {
    other = std::move(progress);
  });
  const absl::StatusOr<UpgradeProgress> finished = Order(4, UpgradeDriver::Order::kFinish);
  ASSERT_TRUE(finished.ok()) << finished.status();
  EXPECT_TRUE(scene_.Until([&other] { return other.ok(); }, seconds(30))) << other.status();
  EXPECT_EQ(finished->level, kKnownLevels.newest);
  EXPECT_EQ(finished->next, ReleaseLevel());
}

TEST_F(UpgradeScenario, ANodeOfTheFormerReleaseAnswersForTheCluster) {
  ASSERT_TRUE(Restart(1, kKnownLevels).ok());
  const absl::StatusOr<UpgradeProgress> at_former = Order(2, UpgradeDriver::Order::kLook);
  ASSERT_TRUE(at_former.ok());
  EXPECT_EQ(at_former->next, LevelAfter(kLevelFirst));
  EXPECT_EQ(at_former->holds, Order(1, UpgradeDriver::Order::kLook)->holds);
  EXPECT_EQ(Order(2, UpgradeDriver::Order::kFinish).status(), Order(1, UpgradeDriver::Order::kFinish).status());
}

TEST_F(UpgradeScenario, TheHoldOutlastsAllMembersThatHeardIt) {
  UpgradeAll();
  ASSERT_TRUE(Order(1, UpgradeDriver::Order::kHold).ok());
  for (int n = 5; n <= 7; ++n) ASSERT_EQ(scene_.Join(1).value_or(0), n);
  scene_.Run(seconds(5));
  for (int n = 5; n <= 7; ++n) ASSERT_TRUE(Restart(n, kKnownLevels).ok());  // they have joined with the former release
  for (int n = 1; n <= 4; ++n) ASSERT_TRUE(scene_.Change(5, LetLeave(scene_.node(n).name())).ok());
  const RingPtr staged = scene_.node(5).node().ring();
  ASSERT_TRUE(scene_.Change(5, CommitPlan(*PlanTopology(staged->state()), /*force=*/false)).ok());
  ASSERT_TRUE(scene_.Until([this] { return scene_.node(5).node().ring()->state().members.size() == 3; }, 10 * kDelay));
  for (int n = 1; n <= 4; ++n) scene_.node(n).TakeAway();
  EXPECT_THAT(Order(6, UpgradeDriver::Order::kFinish).status().message(), HasSubstr("an operator holds"));
  ASSERT_TRUE(Order(7, UpgradeDriver::Order::kResume).ok());
  EXPECT_TRUE(Order(5, UpgradeDriver::Order::kFinish).ok());
}

TEST_F(UpgradeScenario, TheHoldReachesAMemberThatWasDownAndOutlastsTheDisksOfAllOthers) {
  UpgradeAll();
  scene_.node(4).Kill();
  ASSERT_TRUE(Order(1, UpgradeDriver::Order::kHold).ok());
  scene_.Start(4);
  for (int n = 1; n <= 3; ++n) {
    scene_.Run(seconds(10));
    scene_.node(n).Kill();
    scene_.node(n).Wipe();
    scene_.Start(n);
  }
  scene_.Run(3 * kDelay);
  EXPECT_TRUE(AllWorkBy(kLevelFirst));
  for (int n = 1; n <= 4; ++n) EXPECT_TRUE(IsHeldAt(n)) << n;
}

TEST_F(UpgradeScenario, AResumeReachesAMemberThatWasDown) {
  UpgradeAll();
  ASSERT_TRUE(Order(1, UpgradeDriver::Order::kHold).ok());
  scene_.node(4).Kill();
  ASSERT_TRUE(Order(2, UpgradeDriver::Order::kResume).ok());
  scene_.Start(4);
  EXPECT_TRUE(scene_.Until([this] { return AllWorkBy(kKnownLevels.newest); }, 3 * kDelay));
}

TEST_F(UpgradeScenario, AResumeThatFailsChangesNothing) {
  UpgradeAll();
  ASSERT_TRUE(Order(1, UpgradeDriver::Order::kHold).ok());
  scene_.Isolate(4);
  EXPECT_TRUE(absl::IsUnavailable(Order(4, UpgradeDriver::Order::kResume).status()));
  scene_.Heal();
  scene_.Run(3 * kDelay);
  EXPECT_TRUE(AllWorkBy(kLevelFirst));
}

TEST_F(UpgradeScenario, ANodeThatHasMissedAnOrderGivesTheNextOne) {
  UpgradeAll();
  scene_.Isolate(4);
  ASSERT_TRUE(Order(1, UpgradeDriver::Order::kHold).ok());
  EXPECT_TRUE(absl::IsUnavailable(Order(4, UpgradeDriver::Order::kResume).status()));
  scene_.Heal();
  scene_.Run(seconds(10));
  for (int n = 1; n <= 4; ++n) EXPECT_TRUE(IsHeldAt(n)) << n;

  scene_.Isolate(4);
  ASSERT_TRUE(Order(1, UpgradeDriver::Order::kResume).ok());
  ASSERT_TRUE(Order(4, UpgradeDriver::Order::kHold).ok());
  scene_.Heal();
  scene_.Run(3 * kDelay);
  EXPECT_TRUE(AllWorkBy(kLevelFirst));
  ASSERT_TRUE(Order(4, UpgradeDriver::Order::kResume).ok());
  for (int n = 1; n <= 4; ++n) EXPECT_FALSE(IsHeldAt(n)) << n;
}

TEST(UpgradeFoundingTest, ANewClusterBeginsAtTheNewestRelease) {
  Scene scene({.nodes = 3});
  EXPECT_EQ(scene.node(1).node().ring()->version(), StateVersion(2));
  EXPECT_EQ(scene.node(1).node().ring()->state().level, kKnownLevels.newest);
  EXPECT_EQ(scene.node(2).DurableLevel(), kKnownLevels.newest);
}

// The seeds in which operators install releases to and fro, among all other faults.
uint64_t SeedsWithReleases(uint64_t runs, PlantedBug bug, RunResult* sum) {
  uint64_t found = 0;
  for (uint64_t seed = 1; runs > 0; ++seed) {
    WorldOptions options = WorldOptions::FromSeed(seed);
    if (!options.faults.releases) continue;
    --runs;
    options.bug = bug;
    const RunResult result = RunWorld(options);
    sum->releases_installed += result.releases_installed;
    for (const Violation& v : result.violations) {
      if (bug == PlantedBug::kNone) ADD_FAILURE() << "seed " << seed << " " << v.invariant << ": " << v.what;
      found += v.invariant == "I24" ? 1 : 0;
    }
  }
  return found;
}

TEST(UpgradeSeedsTest, I24ReleasesComeAndGoUnderFaults) {
  RunResult sum;
  SeedsWithReleases(12, PlantedBug::kNone, &sum);
  EXPECT_GT(sum.releases_installed, 60U);
}

TEST(UpgradeSeedsTest, I24AMarkThatIsOnlyToldIsFound) {
  RunResult sum;
  EXPECT_GT(SeedsWithReleases(3, PlantedBug::kForgetLevels, &sum), 0U);
}

}  // namespace upgrade_test
}  // namespace henge::sim
