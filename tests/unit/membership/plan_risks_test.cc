// What a plan, a replacement or a bucket's settings may not worsen unasked: the overlap of quorums, and the dependence
// on one zone or one copy.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/model/ring/bucket_changes.h"
#include "membership/state/bucket_order.h"
#include "membership/topology/lost_member.h"
#include "membership/topology/replica_change.h"
#include "tests/unit/membership/topology_states.h"

namespace henge {
namespace plan_risks_test {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using topology_test::After;
using topology_test::Committed;
using topology_test::Joined;
using topology_test::Moved;

ClusterState Members(int count, const std::vector<std::string>& zones = {}) {
  ClusterState state = topology_test::Cluster(count, zones);
  state.level = kLevelOfReplicaChanges;
  return state;
}

ClusterState Staged(const ClusterState& state, uint32_t replicas) { return *After(state, SetReplicas(replicas)); }

ClusterState JoinedIn(const ClusterState& before, const std::string& zone) {
  ClusterState state = Joined(before);
  state.members.back().zone = zone;
  return state;
}

// Returns five copies in the zones a, a, b, b and c, which survive the failure of each zone.
ClusterState FiveCopies() { return Moved(*Committed(Staged(Members(5, {"a", "a", "b", "b", "c"}), 5))); }

absl::Status Ordered(const ClusterState& state, const BucketOrder& order) {
  return (*ChangeOf(order, /*cache_bytes_max=*/0))(state).status();
}

TEST(PlanRisksTest, MoreCopiesThatMakeAZoneFatalNeedForce) {
  const ClusterState five = Staged(Members(5, {"a", "a", "a", "b", "c"}), 5);
  EXPECT_THAT(PlanTopology(five)->broken_rules,
              ElementsAre(HasSubstr("the failure of zone a leaves 16384 partitions without a majority")));
  EXPECT_TRUE(absl::IsFailedPrecondition(Committed(five).status()));
  const ClusterState forced = Moved(*Committed(five, /*force=*/true));
  EXPECT_THAT(PlanTopology(forced)->broken_rules, IsEmpty());
  EXPECT_THAT(PlanTopology(forced)->unkept_rules, ElementsAre(HasSubstr("the failure of zone a leaves")));
  EXPECT_THAT(PlanTopology(Staged(Members(4, {"a", "a", "b", "c"}), 4))->broken_rules, ElementsAre(HasSubstr("zone a")))
      << "two of four copies are no majority";
}

TEST(PlanRisksTest, AJoinOrALeaveThatMakesAZoneFatalNeedsForce) {
  const ClusterState joined = JoinedIn(FiveCopies(), "a");
  EXPECT_THAT(PlanTopology(joined)->broken_rules, ElementsAre(HasSubstr("the failure of zone a leaves")));
  EXPECT_THAT(PlanTopology(*After(joined, LetLeave("n4")))->broken_rules,
              ElementsAre(HasSubstr("zone a leaves 16384 partitions")));
  EXPECT_THAT(PlanTopology(JoinedIn(FiveCopies(), "c"))->broken_rules, IsEmpty());
}

TEST(PlanRisksTest, ClustersThatDependOnAZoneAlreadyGrowWithoutForce) {
  EXPECT_THAT(PlanTopology(JoinedIn(Members(3, {"a"}), "a"))->broken_rules, IsEmpty());
  EXPECT_THAT(PlanTopology(JoinedIn(JoinedIn(Members(1, {"a"}), "a"), "a"))->broken_rules, IsEmpty());
  EXPECT_THAT(PlanTopology(JoinedIn(Members(2, {"a", "b"}), "a"))->broken_rules, IsEmpty());
  EXPECT_THAT(PlanTopology(JoinedIn(Members(3, {"a", "b"}), "b"))->broken_rules, IsEmpty());
}

TEST(PlanRisksTest, ANewZoneOfAMemberShowsWhatThatZonesFailureDoes) {
  const TopologyPlan plan = *PlanTopology(*After(FiveCopies(), SetMember("n3", {.zone = "a"})));
  EXPECT_THAT(plan.unkept_rules, ElementsAre(HasSubstr("the failure of zone a leaves 16384 partitions")));
}

TEST(PlanRisksTest, AReplacementThatMakesAZoneFatalIsRefused) {
  const absl::Status refused = After(JoinedIn(FiveCopies(), "a"), ReplaceMember("n3", "n6", /*lost=*/false)).status();
  EXPECT_THAT(std::string(refused.message()), HasSubstr("the failure of zone a leaves 16384 partitions"));
  EXPECT_TRUE(After(JoinedIn(FiveCopies(), "c"), ReplaceMember("n3", "n6", /*lost=*/false)).ok());
}

TEST(PlanRisksTest, OneOrTwoCopiesGetAWarning) {
  for (const ClusterState& state : {Members(3), Members(3, {"a"}), Members(3, {"a", "b", "c"})}) {
    const TopologyPlan one = *PlanTopology(Staged(state, 1));
    EXPECT_THAT(one.broken_rules, IsEmpty());
    EXPECT_THAT(one.unkept_rules, Contains(HasSubstr("only one copy")));
    const TopologyPlan two = *PlanTopology(Staged(state, 2));
    EXPECT_THAT(two.broken_rules, IsEmpty());
    EXPECT_THAT(two.unkept_rules, Contains(HasSubstr("only two copies")));
  }
  const ClusterState single = Moved(*Committed(Staged(Members(3), 1)));
  EXPECT_THAT(PlanTopology(Joined(single))->broken_rules, IsEmpty());
}

TEST(PlanRisksTest, GrowthFromOneNodeNamesTheQuorumsThatStopOverlapping) {
  ClusterState state = *CreateBucket(Members(1), "fast", ConflictPolicy::kSiblings, {.read_quorum = 1});
  state = *CreateBucket(state, "sure", ConflictPolicy::kSiblings, {.write_quorum = 1, .mode = BucketMode::kStrict});
  EXPECT_THAT(PlanTopology(Joined(state))->broken_rules, IsEmpty()) << "a majority of two copies is both";
  const TopologyPlan plan = *PlanTopology(Joined(Joined(state)));
  EXPECT_THAT(plan.broken_rules, ElementsAre(HasSubstr("bucket sure would read 2 and write 1 of 3")));
  EXPECT_THAT(plan.unkept_rules, ElementsAre(HasSubstr("bucket fast would read 1 and write 2 of 3")));
}

TEST(PlanRisksTest, WhileTheCopiesRiseAStrictBucketGetsNoQuorumsThatStopOverlapping) {
  const BucketOrder create{.name = "sure", .read_quorum = 2, .write_quorum = 2, .mode = "strict"};
  BucketOrder set = create;
  set.action = BucketOrder::Action::kSet;
  set.name = "default";
  const ClusterState staged = Staged(Members(5), 5);
  EXPECT_TRUE(Ordered(staged, create).ok()) << "the plan will name it";
  const ClusterState moving = *Committed(staged);
  EXPECT_THAT(std::string(Ordered(moving, create).message()), HasSubstr("would read 2 and write 2 of 5"));
  EXPECT_TRUE(absl::IsFailedPrecondition(Ordered(moving, set)));
  EXPECT_TRUE(Ordered(moving, {.name = "sure", .read_quorum = 3, .write_quorum = 3, .mode = "strict"}).ok());
  EXPECT_TRUE(Ordered(Moved(moving), create).ok());

  const ClusterState forced = *Committed(*(*ChangeOf(set, 0))(staged), /*force=*/true);
  EXPECT_TRUE(Ordered(forced, {.action = BucketOrder::Action::kSet, .name = "default", .ttl_ms = 1000}).ok());
}

TEST(PlanRisksTest, TheHeirOfALostMemberNeedsRoomForItsLargePartitions) {
  const ClusterState state = Joined(Members(3));
  const MemberSpace owner{.data_bytes = 120 << 20, .together = {{PartitionId(7), 120 << 20}}};
  const Spaces spaces = {{MemberId(2), owner}, {MemberId(3), owner}, {MemberId(4), {.room_bytes = 50 << 20}}};
  EXPECT_THAT(std::string(CheckRoomToReplace(state, spaces, "n1", "n4").message()), HasSubstr("about 120 MiB"));
}

}  // namespace plan_risks_test
}  // namespace henge
