// New members come in while clients work, and die at any point of that (P31, H34, H36).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "membership/topology/lost_member.h"
#include "membership/topology/move_report.h"
#include "membership/topology/topology_changes.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace joins_test {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr int kKeys = 40;
constexpr Duration kJoinMax = seconds(20);
constexpr Duration kMoveMax = seconds(180);

class JoinScene {
 public:
  explicit JoinScene(int nodes, SceneOptions options = {})
      : scene_([&] {
          options.nodes = nodes;
          return options;
        }()) {
    for (int k = 0; k < kKeys; ++k) Write();
  }

  Scene& scene() { return scene_; }
  const ClusterState& state(int node = 1) { return scene_.node(node).node().ring()->state(); }
  std::vector<std::string> Voters(int node = 1) {
    std::vector<std::string> names;
    for (MemberId voter : state(node).Voters()) names.push_back(state(node).NameOf(voter));
    return names;
  }

  // Adds a node and waits until it has settled in.
  int Join(int seed = 1) {
    const absl::StatusOr<int> number = scene_.Join(seed);
    EXPECT_TRUE(number.ok()) << number.status();
    EXPECT_TRUE(Settles(*number));
    return *number;
  }
  bool Settles(int number) {
    const MemberId id(static_cast<uint32_t>(number));
    const auto settled = [&] {
      const Member* member = state().FindMember(id);
      return member != nullptr && member->status == MemberStatus::kMember;
    };
    return scene_.Until(settled, kJoinMax);
  }
  absl::Status Decide(int at = 1) {
    const std::string name = absl::StrCat("bucket", ++buckets_);
    return scene_.Change(
        at, [name](const ClusterState& s) { return CreateBucket(s, name, ConflictPolicy::kSiblings, {}); });
  }

  // Strictly reads and rewrites the next key, each by way of another live node.
  void Write() {
    const std::string key = absl::StrCat("key", next_ % kKeys);
    const ClientReply read = scene_.Get(Via(), key, {.strict = true});
    if (next_ >= kKeys) {
      ASSERT_TRUE(read.status.ok()) << key << ": " << read.status;
      ASSERT_EQ(read.values, std::vector<std::string>{values_[key]}) << key;
    }
    values_[key] = absl::StrCat("v", ++next_);
    const ClientReply reply = scene_.Put(Via(), key, values_[key], {.context = read.context, .strict = true});
    ASSERT_TRUE(reply.status.ok()) << key << ": " << reply.status;
  }
  void Work(int writes) {
    for (int i = 0; i < writes && !::testing::Test::HasFatalFailure(); ++i) Write();
  }

  // Plans anew if the state has moved on, as operators do.
  void Commit(int at = 1) {
    absl::Status committed = absl::AbortedError("");
    for (int tries = 0; absl::IsAborted(committed) && tries < 3; ++tries) {
      const absl::StatusOr<TopologyPlan> plan = PlanTopology(state(at));
      ASSERT_TRUE(plan.ok()) << plan.status();
      committed = scene_.Change(at, CommitPlan(*plan, false));
    }
    ASSERT_TRUE(committed.ok()) << committed;
  }
  // Works until no partition moves any more at any live node.
  void WorkUntilSettled() {
    const SimTime limit = scene_.scheduler().now() + kMoveMax;
    while (!Settled() && scene_.scheduler().now() < limit && !::testing::Test::HasFatalFailure()) Write();
    ASSERT_TRUE(Settled());
  }
  bool Settled() {
    for (int node = 1; node <= scene_.size(); ++node) {
      if (!scene_.node(node).running() || !IsMember(node)) continue;
      if (!state(node).moves.empty() || scene_.node(node).EntropyFigures().recovering > 0) return false;
    }
    return true;
  }
  // All copies of the present moves, as node 1 counts them.
  uint32_t Copies() {
    std::optional<uint32_t> copies;
    scene_.node(1).node().LookAtMoves([&copies](const MoveProgress& now) { copies = now.copies; });
    EXPECT_TRUE(scene_.Until([&copies] { return copies.has_value(); }, seconds(5)));
    return copies.value_or(0);
  }
  int OwnedBy(int node) {
    const auto& owners = state().owners;
    const MemberId id(static_cast<uint32_t>(node));
    return static_cast<int>(
        std::count_if(owners.begin(), owners.end(), [id](const auto& o) { return IsListed(o, id); }));
  }

 private:
  bool IsMember(int node) {
    const Member* member = state().FindMember(MemberId(static_cast<uint32_t>(node)));
    return member != nullptr && member->status != MemberStatus::kRemoved;
  }
  int Via() {
    do {
      via_ = via_ % scene_.size() + 1;
    } while (!scene_.node(via_).running() || !IsMember(via_));
    return via_;
  }

  Scene scene_;
  std::map<std::string, std::string> values_;
  int next_ = 0, via_ = 0, buckets_ = 0;
};

TEST(JoinsTest, ASingleNodeGrowsToThreeAndToFiveUnderLoad) {
  JoinScene s(1);
  ASSERT_EQ(s.Join(), 2);
  EXPECT_THAT(s.Voters(), ElementsAre("n1")) << "two voters would bear no death";
  ASSERT_EQ(s.Join(2), 3);
  ASSERT_TRUE(s.scene().Until([&] { return s.Voters().size() == 3; }, kJoinMax));
  EXPECT_EQ(s.OwnedBy(1), kPartitionCount) << "nothing moves before a plan is committed";
  s.Work(20);
  s.Commit();
  s.WorkUntilSettled();
  for (const auto& owners : s.state().owners) ASSERT_EQ(owners.size(), 3u) << "the replicas follow the members";
  s.Join(3);
  s.Join(4);
  ASSERT_TRUE(s.scene().Until([&] { return s.Voters().size() == 5; }, kJoinMax));
  s.Commit(5);
  s.WorkUntilSettled();
  EXPECT_NEAR(s.OwnedBy(5), kPartitionCount * 3 / 5, kPartitionCount / 50);
  s.scene().node(1).PowerLoss();
  s.scene().node(2).PowerLoss();
  EXPECT_TRUE(s.Decide(3).ok());
  s.scene().Start(1);
  s.scene().Start(2);
  s.Work(kKeys);
  EXPECT_THAT(s.scene().Troubles(), IsEmpty());
}

// The newcomer may die before its first start, before it has settled in, and after that.
TEST(JoinsTest, P31TheDeathOfANewcomerStopsNothing) {
  for (const int members : {1, 2, 3}) {
    JoinScene s(members);
    ASSERT_TRUE(s.scene().Admit(1, {.store = StoreId(77)}).ok());
    s.scene().Run(seconds(5));
    EXPECT_TRUE(s.Decide().ok()) << members;
    s.Work(kKeys);
    EXPECT_THAT(s.scene().Troubles(), IsEmpty());
  }
  for (const int members : {1, 2, 3}) {
    for (const bool settled : {false, true}) {
      JoinScene s(members);
      const absl::StatusOr<int> number = s.scene().Join(1);
      ASSERT_TRUE(number.ok()) << number.status();
      if (settled) {
        ASSERT_TRUE(s.Settles(*number));
      }
      s.scene().node(*number).PowerLoss();
      s.scene().Run(seconds(5));
      EXPECT_TRUE(s.Decide().ok()) << members << " members, settled: " << settled;
      s.Work(kKeys);
      s.scene().Start(*number);
      ASSERT_TRUE(s.Settles(*number));
      EXPECT_THAT(s.scene().Troubles(), IsEmpty());
    }
  }
}

// With three copies to be, one newcomer may die in the middle of its copy: clients notice nothing, and the moves turn
// back without it.
TEST(JoinsTest, H34ANewcomerThatDiesInTheMiddleStopsNoWrite) {
  JoinScene s(1);
  s.Join();
  s.Join();
  s.Commit();
  const auto copying = [&] {
    return std::any_of(s.state().moves.begin(), s.state().moves.end(),
                       [](const auto& one) { return one.second.step == MoveStep::kCopying; });
  };
  ASSERT_TRUE(s.scene().Until(copying, kMoveMax));
  s.scene().node(3).PowerLoss();
  s.Work(2 * kKeys);
  ASSERT_TRUE(s.scene().Change(1, TurnMovesBack()).ok());
  s.Work(2 * kKeys);
  ASSERT_TRUE(s.scene().Change(2, RemoveLost("n3")).ok());
  s.WorkUntilSettled();
  s.Commit();
  s.WorkUntilSettled();
  EXPECT_EQ(s.OwnedBy(2), kPartitionCount);
  EXPECT_THAT(s.scene().Troubles(), IsEmpty());
}

TEST(JoinsTest, P31NobodyReliesOnAMemberThatTheVotersDoNotReach) {
  JoinScene s(3);
  s.scene().CutBoth(1, 4);
  s.scene().CutBoth(2, 4);
  ASSERT_TRUE(s.scene().Join(3).ok());
  s.scene().Run(seconds(20));
  EXPECT_EQ(s.state().FindMember(MemberId(4))->status, MemberStatus::kJoining);
  EXPECT_EQ(PlanTopology(s.state())->copies, 0u) << "no plan counts it in";
  ASSERT_TRUE(s.scene().Change(3, LetLeave("n4")).ok());
  ASSERT_TRUE(s.scene().Change(3, LetStay("n4")).ok());
  s.scene().Run(seconds(20));
  EXPECT_EQ(PlanTopology(s.state())->copies, 0u) << "an operator who changes his mind reaches it no more than before";
  s.scene().Heal();
  EXPECT_TRUE(s.Settles(4));
  EXPECT_GT(PlanTopology(s.state())->copies, 0u);
  EXPECT_THAT(s.scene().Troubles(), IsEmpty());
}

TEST(JoinsTest, P31AMemberThatHasJoinedComesBackOnAnEmptyDisk) {
  JoinScene s(3);
  ASSERT_EQ(s.Join(), 4);
  ASSERT_TRUE(s.scene().Change(1, CommitPlan(*PlanTopology(s.state()), /*force=*/false)).ok());
  ASSERT_TRUE(s.scene().Until([&] { return s.scene().Settled(); }, kMoveMax));
  const JoinOrder order{.member = {.name = "n4"}, .store = StoreId(78)};
  EXPECT_TRUE(absl::IsAlreadyExists(s.scene().Admit(1, order).status())) << "n4 runs";
  const StoreId lost = s.scene().node(4).store_id();
  s.scene().node(4).Kill();
  s.scene().node(4).Wipe();
  const auto is_dead = [&] { return s.scene().node(1).node().gossip().liveness()->Of(MemberId(4)) == Liveness::kDead; };
  ASSERT_TRUE(s.scene().Until(is_dead, kMoveMax));
  const absl::StatusOr<Newcomer> back = s.scene().Admit(1, order);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(back->member, MemberId(4));
  EXPECT_EQ(s.state().FindMember(MemberId(4))->store, lost) << "the node first notes that it has lost its data";
  s.scene().Start(4);
  const auto is_bound = [&] { return s.state().FindMember(MemberId(4))->store == s.scene().node(4).store_id(); };
  ASSERT_TRUE(s.scene().Until([&] { return is_bound() && s.scene().Settled(); }, kMoveMax));
  int owned = 0;
  for (int k = 0; k < kKeys; ++k) {
    const std::string key = absl::StrCat("key", k);
    if (!s.scene().node(1).node().ring()->IsOwner(s.scene().At(key).partition, MemberId(4))) continue;
    ++owned;
    EXPECT_EQ(s.scene().Record(4, key).siblings().size(), 1u) << key;
  }
  EXPECT_GT(owned, kKeys / 2);
  EXPECT_THAT(s.scene().Troubles(), IsEmpty());
}

TEST(JoinsTest, ARepeatedOrderGetsTheSameMemberAndAWrongOneTheReason) {
  JoinScene s(3);
  const JoinOrder order{.member = {.name = "extra", .peer_address = "extra:7401"}, .store = StoreId(77)};
  const absl::StatusOr<Newcomer> first = s.scene().Admit(1, order);
  ASSERT_TRUE(first.ok()) << first.status();
  const absl::StatusOr<Newcomer> again = s.scene().Admit(2, order);
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->member, first->member);
  const auto refusal = [&](JoinOrder wrong) {
    const absl::Status status = s.scene().Admit(3, std::move(wrong)).status();
    EXPECT_FALSE(status.ok());
    return std::string(status.message());
  };
  EXPECT_THAT(refusal({.member = {.name = "n2"}, .store = StoreId(78)}), HasSubstr("henge cluster remove n2 --force"));
  EXPECT_THAT(refusal({.member = {.peer_address = "n2:7401"}, .store = StoreId(78)}), HasSubstr("n2 is a member at"));
  EXPECT_THAT(refusal({.member = {.name = "a b"}, .store = StoreId(78)}), HasSubstr("letters"));
  EXPECT_THAT(refusal({.store = StoreId(78), .levels = {kLevelFirst, kLevelFirst}}), HasSubstr("install henged"));
  EXPECT_EQ(s.state(3).members.size(), 4u);
  // The machine never starts. An order of it that comes late doesn't bring it back.
  ASSERT_TRUE(s.scene().Change(1, RemoveLost("extra")).ok());
  ASSERT_TRUE(s.scene().Until([&] { return s.state(3).members.size() == 3; }, kJoinMax));
  EXPECT_THAT(refusal(order), HasSubstr("removed by force"));
  EXPECT_EQ(s.state(3).members.size(), 3u);
}

// After the loss of a member, n4 also makes the missing copies. The first members don't have the setting.
TEST(JoinsTest, AutoCommitGivesANewMemberItsShareAndMakesLostCopies) {
  JoinScene s(3, {.auto_commit_joins = true});
  s.Join();
  ASSERT_TRUE(s.scene().Until([&] { return !s.state().moves.empty(); }, kJoinMax));
  s.WorkUntilSettled();
  EXPECT_NEAR(s.OwnedBy(4), kPartitionCount * 3 / 4, kPartitionCount / 50);
  s.scene().node(3).PowerLoss();
  s.scene().Run(seconds(5));
  ASSERT_TRUE(s.scene().Change(1, RemoveLost("n3")).ok());
  ASSERT_TRUE(s.scene().Until([&] { return !s.state().moves.empty(); }, seconds(60)));
  s.WorkUntilSettled();
  for (const auto& owners : s.state().owners) ASSERT_EQ(owners.size(), 3u);
  s.Work(kKeys);
  EXPECT_THAT(s.scene().Troubles(), IsEmpty());
}

// The others go on at once, and the next plan makes new copies.
TEST(JoinsTest, ALostMemberIsRemovedByForce) {
  JoinScene s(3);
  s.scene().node(3).PowerLoss();
  s.scene().Run(seconds(5));
  ASSERT_TRUE(s.scene().Change(1, RemoveLost("n3")).ok());
  s.Work(kKeys);
  EXPECT_THAT(s.Voters(), ElementsAre("n1"));
  ASSERT_EQ(s.Join(), 4);
  s.Commit();
  s.WorkUntilSettled();
  EXPECT_EQ(s.OwnedBy(4), kPartitionCount);
  EXPECT_TRUE(s.scene().Until([&] { return s.Voters().size() == 3; }, kJoinMax));
  s.Work(kKeys);
  EXPECT_THAT(s.scene().Troubles(), IsEmpty());
}

// No member that n3 knows is left to tell it the newer states. It would answer from its old records for ever.
TEST(JoinsTest, AMemberCatchesUpAlthoughAllThatItKnowsHaveLeft) {
  JoinScene s(3);
  Scene& scene = s.scene();
  scene.node(3).CopyDisk();
  ASSERT_EQ(s.Join(), 4);
  ASSERT_EQ(s.Join(), 5);
  for (const char* name : {"n1", "n2"}) ASSERT_TRUE(scene.Change(3, LetLeave(name)).ok());
  s.Commit(3);
  ASSERT_TRUE(scene.Until([&] { return s.state(3).members.size() == 3; }, kMoveMax));
  ASSERT_TRUE(scene.Delete(4, "key0", {.context = scene.Get(4, "key0").context, .quorum = 3}).status.ok());
  for (int node : {1, 2, 3}) scene.node(node).PowerLoss();
  scene.node(3).GoBackToCopy();
  scene.Start(3);
  ASSERT_EQ(s.state(3).FindMemberByName("n4"), nullptr);

  ASSERT_TRUE(scene.Until([&] { return s.state(3) == s.state(4); }, seconds(3)));
  scene.Run(seconds(5));
  const ClientReply read = scene.Get(3, "key0", {.strict = true});
  EXPECT_TRUE(absl::IsNotFound(read.status)) << read.status;
  EXPECT_TRUE(s.Decide(3).ok());
}

TEST(JoinsTest, TheOnlyMemberThatStaysIsRemovedOnceAnotherOneIsKept) {
  JoinScene s(3);
  for (const char* name : {"n1", "n2"}) ASSERT_TRUE(s.scene().Change(1, LetLeave(name)).ok());
  s.scene().node(3).PowerLoss();
  EXPECT_THAT(s.scene().Change(1, RemoveLost("n3")).ToString(), HasSubstr("'henge cluster stay n1'"));
  ASSERT_TRUE(s.scene().Change(1, LetStay("n1")).ok());
  EXPECT_TRUE(s.scene().Change(1, RemoveLost("n3")).ok());
}

TEST(JoinsTest, ANewMemberTakesOverFromALiveOneAndFromALostOne) {
  for (const bool lost : {false, true}) {
    JoinScene s(4);
    ASSERT_EQ(s.Join(), 5);
    const int owned = s.OwnedBy(2);
    if (lost) {
      s.scene().node(2).PowerLoss();
      s.scene().Run(seconds(5));
    }
    const absl::Status replaced = s.scene().Change(1, ReplaceMember("n2", "n5", lost));
    ASSERT_TRUE(replaced.ok()) << replaced;
    s.WorkUntilSettled();
    EXPECT_EQ(s.OwnedBy(5), owned);
    EXPECT_TRUE(s.scene().Until([&] { return s.state().FindMemberByName("n2") == nullptr; }, kMoveMax));
    EXPECT_EQ(PlanTopology(s.state())->copies, 0u) << "nothing else has to move";
    s.Work(kKeys);
    EXPECT_THAT(s.scene().Troubles(), IsEmpty());
  }
}

// The plan gives n5 its share. Some of its moves have ended and others have begun when n2 is lost, and n6 takes its
// place.
TEST(JoinsTest, ALostMemberIsReplacedWhileDataMoves) {
  JoinScene s(4);
  ASSERT_EQ(s.Join(), 5);
  s.Commit();
  const size_t planned = s.state().moves.size();
  const auto halfway = [&] {
    const auto& moves = s.state().moves;
    return moves.size() < planned && std::any_of(moves.begin(), moves.end(),
                                                 [](const auto& one) { return one.second.step == MoveStep::kCopying; });
  };
  ASSERT_TRUE(s.scene().Until(halfway, kMoveMax));
  ASSERT_TRUE(s.scene().Change(1, PauseMoves(true)).ok());
  ASSERT_EQ(s.Join(), 6);
  s.scene().node(2).PowerLoss();
  s.scene().Run(seconds(5));
  const uint32_t copies = s.Copies();
  const size_t moving = s.state().moves.size();
  const absl::Status replaced = s.scene().Change(1, ReplaceMember("n2", "n6", /*lost=*/true));
  ASSERT_TRUE(replaced.ok()) << replaced;
  EXPECT_GE(s.Copies(), copies + (s.state().moves.size() - moving)) << "the progress counts all of them";
  ASSERT_TRUE(s.scene().Change(1, PauseMoves(false)).ok());
  s.WorkUntilSettled();
  // Moves that had begun end without the copies that n2 was to have.
  if (PlanTopology(s.state())->copies > 0) {
    s.Commit();
    s.WorkUntilSettled();
  }
  for (const auto& owners : s.state().owners) ASSERT_EQ(owners.size(), 3u);
  EXPECT_NEAR(s.OwnedBy(6), kPartitionCount * 3 / 5, kPartitionCount / 50);
  s.Work(kKeys);
  EXPECT_THAT(s.scene().Troubles(), IsEmpty());
}

}  // namespace joins_test
}  // namespace henge::sim
