// Changes of N: the operator's order, its refusals, the plan, and the intermediate states (P58, P59).
#include "membership/topology/replica_change.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/model/messages/ballots.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/cluster_health.h"
#include "core/model/ring/replica_count.h"
#include "membership/topology/lost_member.h"
#include "tests/unit/membership/topology_states.h"

namespace henge {
namespace replica_change_test {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using topology_test::After;
using topology_test::Committed;
using topology_test::Joined;
using topology_test::Moved;

constexpr PartitionId kFirst(0);
constexpr PartitionId kLast(kPartitionCount - 1);

ClusterState Upgraded(int members, const std::vector<std::string>& zones = {}) {
  ClusterState state = topology_test::Cluster(members, zones);
  state.level = kLevelOfReplicaChanges;
  return state;
}

// Returns `state` after a round trip through its codec, which refuses preference lists that don't fit their N.
ClusterState Sent(const absl::StatusOr<ClusterState>& state) {
  EXPECT_TRUE(state.ok()) << state.status();
  const absl::StatusOr<ClusterState> decoded = ClusterState::Decode(state.value_or(ClusterState()).Encode());
  EXPECT_TRUE(decoded.ok() && *decoded == *state) << decoded.status();
  return decoded.value_or(ClusterState());
}

ClusterState Staged(const ClusterState& state, uint32_t replicas) { return Sent(After(state, SetReplicas(replicas))); }

ClusterState Changed(const ClusterState& state, uint32_t replicas) {
  return Sent(Moved(Sent(Committed(Staged(state, replicas)))));
}

// Takes `steps` steps of the moves of all partitions below `end`.
ClusterState Stepped(ClusterState state, int steps, int end = kPartitionCount) {
  for (; steps > 0; --steps) {
    std::vector<ReadyMove> ready;
    for (const auto& [partition, move] : state.moves) {
      if (partition.value() < end) ready.push_back({partition, state.epochs[partition.value()], move.step});
    }
    state = Sent(After(state, TakeSteps(std::move(ready))));
  }
  return state;
}

std::string RefusalOf(const absl::Status& status) {
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition) << status;
  return std::string(status.message());
}

void ExpectAllHave(const ClusterState& state, uint32_t replicas) {
  EXPECT_EQ(state.replicas, replicas);
  EXPECT_FALSE(ChangesReplicas(state));
  EXPECT_TRUE(std::ranges::all_of(state.owners, [replicas](const auto& list) { return list.size() == replicas; }));
}

TEST(ReplicaChangeTest, EachNumberLeadsToEachOtherAndNoSecondPlanFollows) {
  ClusterState state = Upgraded(7);
  for (const uint32_t replicas : {5U, 3U, 1U, 3U, 2U, 7U, 4U}) {
    state = Changed(state, replicas);
    ExpectAllHave(state, replicas);
    EXPECT_EQ(PlanTopology(state)->copies, 0u) << replicas;
  }
}

TEST(ReplicaChangeTest, AWishMovesNothingAndOneThatIsTakenBackLeavesTheOldFormat) {
  const ClusterState before = Upgraded(5);
  const ClusterState staged = Staged(before, 5);
  EXPECT_EQ(staged.owners, before.owners);
  EXPECT_EQ(staged.replicas, 3u);
  EXPECT_EQ(CountShortOfCopies(staged), 0);
  EXPECT_NE(staged.Encode()[0], before.Encode()[0]);
  EXPECT_EQ(Staged(staged, 3).Encode()[0], before.Encode()[0]);
}

TEST(ReplicaChangeTest, FewerCopiesNeedHardlyAnyNewOnes) {
  const std::vector<std::string> zones = {"a", "b", "c"};
  for (const ClusterState& first : {Upgraded(5), Upgraded(6, zones), Upgraded(9, zones), Upgraded(20)}) {
    const absl::StatusOr<TopologyPlan> plan = PlanTopology(Staged(Changed(first, 5), 3));
    ASSERT_TRUE(plan.ok()) << plan.status();
    EXPECT_LE(plan->copies, kPartitionCount / 100u) << first.members.size() << " members";
    EXPECT_THAT(plan->broken_rules, IsEmpty());
    EXPECT_THAT(plan->unkept_rules, IsEmpty()) << "each copy has a zone of its own";
  }
}

TEST(ReplicaChangeTest, OnePlanAlsoTakesJoinsLeavesAndWeights) {
  ClusterState state = Joined(Joined(Joined(Upgraded(3))));
  state = Sent(After(Sent(After(state, LetLeave("n1"))), SetMember("n2", {.weight = 50})));
  state = Changed(state, 4);
  ExpectAllHave(state, 4);
  EXPECT_TRUE(OwnsNothing(state, MemberId(1)));

  state = Sent(After(Sent(After(state, LetLeave("n2"))), LetLeave("n3")));
  EXPECT_THAT(RefusalOf(PlanTopology(state).status()), HasSubstr("'henge cluster replicas 3'"));
  ExpectAllHave(Changed(state, 3), 3);
}

TEST(ReplicaChangeTest, WhatDoesNotAllowItIsNamed) {
  for (const uint32_t replicas : {0U, 8U})
    EXPECT_TRUE(absl::IsInvalidArgument(SetReplicas(replicas)(Upgraded(9)).status()));
  ClusterState older = Upgraded(5);
  older.level = ReleaseLevel(5);
  EXPECT_THAT(RefusalOf(SetReplicas(5)(older).status()), HasSubstr("needs cluster version 0.6"));
  EXPECT_THAT(RefusalOf(SetReplicas(5)(Upgraded(3)).status()),
              HasSubstr("need 5 members, and only n1, n2, n3 can hold one: add 2 more"));
  const ClusterState leaving = Sent(After(Upgraded(5), LetLeave("n4")));
  EXPECT_THAT(RefusalOf(SetReplicas(5)(leaving).status()), HasSubstr("'henge cluster stay n4'"));
  const ClusterState lost = Sent(After(Staged(Upgraded(5), 5), RemoveLost("n5")));
  EXPECT_THAT(RefusalOf(PlanTopology(lost).status()), HasSubstr("'henge cluster replicas 4'"));

  const ClusterState named = Sent(CreateBucket(Upgraded(5), "orders", ConflictPolicy::kSiblings, {.write_quorum = 3}));
  EXPECT_THAT(RefusalOf(SetReplicas(2)(named).status()),
              AllOf(HasSubstr("bucket orders has w = 3"), HasSubstr("'henge bucket set orders --write-quorum 0'")));
}

TEST(ReplicaChangeTest, QuorumsThatStopOverlappingAndSmallDisksBreakARule) {
  ClusterState state = Upgraded(5);
  state = Sent(CreateBucket(state, "fast", ConflictPolicy::kSiblings, {.read_quorum = 1, .write_quorum = 1}));
  state = Sent(CreateBucket(state, "sure", ConflictPolicy::kSiblings, {.read_quorum = 2, .write_quorum = 2}));
  state = Staged(state, 5);
  EXPECT_THAT(PlanTopology(state)->broken_rules, ElementsAre(HasSubstr("bucket sure would read 2 and write 2 of 5")));
  EXPECT_THAT(RefusalOf(Committed(state).status()), HasSubstr("bucket sure"));
  EXPECT_TRUE(Committed(state, /*force=*/true).ok());

  state = Staged(Upgraded(5), 5);
  Spaces spaces;
  for (const MemberId member : state.MemberIds()) spaces[member] = {.data_bytes = 3 << 27, .room_bytes = 3 << 27};
  spaces[MemberId(4)].room_bytes = 1 << 27;
  TopologyPlan plan = *PlanTopology(state);
  AddSpace(state, spaces, &plan);
  EXPECT_THAT(plan.broken_rules, ElementsAre(HasSubstr("n4 would get about 25")));
}

TEST(ReplicaChangeTest, ABucketsQuorumMustFitEachNumberOnTheWay) {
  const auto with_w = [](const ClusterState& state, uint32_t w) {
    return SetBucket(state, "default", {.write_quorum = w}).status();
  };
  const ClusterState five = Changed(Upgraded(5), 5);
  EXPECT_TRUE(with_w(five, 5).ok());
  const ClusterState falling = Sent(Committed(Staged(five, 3)));
  for (const ClusterState& state : {Staged(Upgraded(5), 5), Sent(Committed(Staged(Upgraded(5), 5))), Staged(five, 3),
                                    falling, Staged(falling, 5)}) {
    EXPECT_THAT(std::string(with_w(state, 4).message()), HasSubstr("while the number of copies changes"));
    EXPECT_TRUE(with_w(state, 3).ok());
  }
}

TEST(ReplicaChangeTest, P59AnAbortLeavesEachListWithTheMajorityOfItsOwnNumber) {
  ClusterState state = Stepped(Sent(Committed(Staged(Upgraded(5), 5))), /*steps=*/5, /*end=*/100);
  state = Sent(Moved(Sent(After(Stepped(state, /*steps=*/3, /*end=*/200), TurnMovesBack()))));
  EXPECT_EQ(ReplicasText(CountByReplicas(state)), "16284 partitions have 3 copies, 100 have 5");
  EXPECT_EQ(QuorumOf(Ring(state), kFirst), 3u);
  EXPECT_EQ(QuorumOf(Ring(state), kLast), 2u);
  EXPECT_EQ(CountShortOfCopies(state), 0);
  EXPECT_EQ(Sent(WithoutReplicaChanges(state)).owners, state.owners) << "what clients of 0.5 get";
  for (const uint32_t replicas : {3U, 4U, 5U}) ExpectAllHave(Changed(state, replicas), replicas);

  state = Sent(After(state, RemoveLost(state.NameOf(state.owners.back()[0]))));
  state = Sent(Moved(Sent(After(state, CommitPlan(*PlanMissingCopies(state, {}), /*force=*/false)))));
  EXPECT_EQ(state.owners.front().size(), 4u);
  EXPECT_EQ(state.owners.back().size(), 3u) << "the missing copy is made, and no other";
}

// Three of five owners have acknowledged a write, and two of those three are lost. Two of the three remaining owners
// may then lack the write, so they must compare their copies before the quorum shrinks.
TEST(ReplicaChangeTest, P58OwnersThatAreLeftGatherBeforeTheirQuorumFalls) {
  ClusterState state = Sent(After(Sent(After(Changed(Upgraded(5), 5), RemoveLost("n4"))), RemoveLost("n5")));
  state = Stepped(Sent(Committed(Staged(state, 3))), /*steps=*/2);
  EXPECT_EQ(QuorumOf(Ring(state), kFirst), 3u);
  EXPECT_TRUE(Ring(state).Gathers(kFirst, MemberId(1)));
  state = Sent(Moved(state));
  ExpectAllHave(state, 3);
  EXPECT_EQ(QuorumOf(Ring(state), kFirst), 2u);
}

TEST(ReplicaChangeTest, AMemberMayBeLostOrReplacedInEachStep) {
  const ClusterState three = Upgraded(6);
  for (const ClusterState& begun : {Sent(Committed(Staged(three, 5))), Sent(Committed(Staged(Changed(three, 5), 3)))}) {
    for (int steps = 0; steps < 5; ++steps) {
      const ClusterState state = Joined(Stepped(begun, steps));
      for (const StateChange& loss : {RemoveLost("n2"), ReplaceMember("n2", "n7", /*lost=*/true)}) {
        ClusterState after = Sent(Moved(Sent(After(state, loss))));
        if (const absl::StatusOr<ClusterState> again = Committed(after); again.ok()) after = Sent(Moved(*again));
        ExpectAllHave(after, begun.WantedReplicas());
      }
    }
  }
}

TEST(ReplicaChangeTest, P59AQuorumFromBeforeTheSwitchFitsTheNewOwners) {
  const Ring five(Stepped(Sent(Committed(Staged(Upgraded(5), 5))), /*steps=*/3));
  EXPECT_EQ(five.QuorumOfRound(kFirst, 2), 3) << "it may have been a majority of three";
  EXPECT_EQ(five.QuorumOfRound(kFirst, 1), 1);
  const Ring one(Stepped(Sent(Committed(Staged(Upgraded(3), 1))), /*steps=*/3));
  EXPECT_EQ(one.QuorumOfRound(kFirst, 2), 1);
}

TEST(ReplicaChangeTest, T30OnlyTheStepToClosingEndsAMoveAsPlanned) {
  ClusterState state = Sent(Committed(Staged(Upgraded(5), 2)));
  int planned_ends = 0;
  while (state.moves.contains(kFirst)) {
    const Ring before(state);
    const std::string holder = state.FindMember(HoldersOf(before, kFirst).back())->name;
    EXPECT_FALSE(EndsMoveAsPlanned(before, Ring(Sent(After(state, RemoveLost(holder)))), kFirst));

    state = Stepped(state, /*steps=*/1);
    const Ring now(state);
    const bool holders_leave = HoldersOf(now, kFirst).size() < HoldersOf(before, kFirst).size();
    EXPECT_EQ(EndsMoveAsPlanned(before, now, kFirst), holders_leave);
    planned_ends += holders_leave ? 1 : 0;
  }
  EXPECT_EQ(planned_ends, 1);
}

TEST(ReplicaChangeTest, AStateWhoseListsDoNotFitTheirNumbersIsRefused) {
  const ClusterState mixed = Stepped(Sent(Committed(Staged(Upgraded(5), 5))), /*steps=*/5, /*end=*/100);
  for (const uint8_t replicas : {0, 3, 6}) {
    ClusterState state = mixed;
    state.partition_replicas.front() = replicas;
    EXPECT_FALSE(ClusterState::Decode(state.Encode()).ok()) << int{replicas};
  }
}

}  // namespace replica_change_test
}  // namespace henge
