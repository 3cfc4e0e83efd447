// Tests that each member owns its fair share of a bucket's tablets, at first and after each change of the membership
// (T57).
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

#include "core/model/ring/assignment.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/shares.h"
#include "core/model/tablets/split_changes.h"
#include "core/model/tablets/split_need.h"
#include "core/model/tablets/tablet_balance.h"
#include "core/model/tablets/tablet_choice.h"
#include "membership/topology/lost_member.h"
#include "membership/topology/topology_plan.h"
#include "tests/unit/membership/topology_states.h"

namespace henge {
namespace tablet_plans_test {

std::vector<Member> Staying(const ClusterState& state) {
  std::vector<Member> members = state.members;
  std::erase_if(members, [](const Member& member) { return !member.MayOwn(); });
  return members;
}

// Returns the most tablets that a member may have if its fair number is `share`: 30% more, or `share` rounded up if
// that is greater.
double MostFor(double share) { return std::max(1.3 * share, std::ceil(share)); }

void ExpectEven(const ClusterState& state, const TabletMap& tablets) {
  const std::vector<Member> members = Staying(state);
  const Shares shares = ComputeShares(members, state.replicas);
  for (size_t i = 0; i < members.size(); ++i) {
    SCOPED_TRACE(absl::StrCat(members[i].name, " of ", members.size(), " members, ", tablets.size(), " tablets"));
    double copies = 0;
    double firsts = 0;
    for (const Tablet& tablet : tablets.listed()) {
      const PreferenceList& owners = state.owners[tablet.partition.value()];
      copies += IsListed(owners, members[i].id) ? 1 : 0;
      firsts += owners.front() == members[i].id ? 1 : 0;
    }
    const double share = shares.exact[i].AsDouble() * static_cast<double>(tablets.size()) / kPartitionCount;
    EXPECT_LE(copies, MostFor(share));
    EXPECT_LE(firsts, MostFor(share / shares.replicas));
  }
}

void FollowPlan(ClusterState* state) {
  const absl::StatusOr<TopologyPlan> plan = PlanTopology(*state);
  ASSERT_TRUE(plan.ok()) << plan.status();
  state->owners = plan->owners;
  for (const TabletMap& tablets : DistinctTabletMaps(*state)) ExpectEven(*state, tablets);
  const AssignmentFigures figures = MeasureAssignment(Staying(*state), state->replicas, state->owners, state->owners);
  EXPECT_LE(figures.imbalance_max, 0.02);
  EXPECT_EQ(figures.zone_violations, 0);
  EXPECT_TRUE(PlanTopology(*state)->owners == state->owners) << "a second plan changes something";
}

// Grows and shrinks a cluster, and checks that the tablets stay evenly spread. Every second new member has `weight`.
void GrowAndShrink(const std::vector<std::string>& zones, uint32_t weight) {
  ClusterState state = topology_test::Cluster(3, zones);
  state.level = kLevelOfTablets;
  for (const size_t count : {24U, 60U}) {
    const TabletMap tablets = TabletMap::Spread(PlaceTablets(state, count, /*shards=*/2));
    state = *CreateTypedBucket(state, absl::StrCat("wide", count), BucketPlacement::kSpread, {.tablets = tablets});
    ExpectEven(state, tablets);
  }
  for (const size_t size : {5U, 12U, 4U}) {
    SCOPED_TRACE(size);
    for (size_t i = state.members.size(); i < size; ++i) {
      state = topology_test::Joined(state);
      if (!zones.empty()) state.members[i].zone = zones[i % zones.size()];
      if (i % 2 == 1) state.members[i].weight = weight;
    }
    for (size_t i = size; i < state.members.size(); ++i) state.members[i].status = MemberStatus::kLeaving;
    FollowPlan(&state);
  }
}

TEST(TabletPlansTest, T57PlansKeepTabletsEven) { GrowAndShrink({}, 100); }
TEST(TabletPlansTest, T57PlansKeepTabletsEvenInZones) { GrowAndShrink({"a", "b", "c"}, 100); }
TEST(TabletPlansTest, T57PlansGiveTabletsByWeight) { GrowAndShrink({}, 200); }

TEST(TabletPlansTest, EachShardLeadsOneTabletOfANewBucket) {
  for (const size_t members : {1U, 3U, 5U, 12U}) {
    const ClusterState state = topology_test::Cluster(static_cast<int>(members));
    const std::vector<PartitionId> partitions = PlaceTablets(state, 2 * members, /*shards=*/2);
    ExpectEven(state, TabletMap::Spread(partitions));
    std::set<std::pair<MemberId, int>> leaders;
    for (const PartitionId one : partitions) leaders.emplace(state.owners[one.value()].front(), one.value() % 2);
    EXPECT_EQ(leaders.size(), 2 * members);
  }
}

void SplitUntilRest(int shards, ClusterState* state) {
  for (;;) {
    const Bucket& bucket = *state->FindBucket("wide");
    const std::optional<Tablet> tablet = SplitNeed(*state, shards).TooCoarse(bucket.tablets);
    if (!tablet.has_value()) return;
    const absl::StatusOr<ClusterState> begun = BeginSplit(*state, bucket.id, tablet->partition, shards);
    ASSERT_TRUE(begun.ok()) << begun.status();
    const PartitionId low = begun->FindSplit()->low;
    *state = *CompleteSplit(*PauseTablet(*begun, low, 1), low, 1);
  }
}

void ExpectEvenSlots(const ClusterState& state) {
  const double most = 1.3 * kPartitionCount / static_cast<double>(state.members.size());
  for (const Member& member : state.members) {
    double copies = 0;
    double firsts = 0;
    for (const Tablet& tablet : state.FindBucket("wide")->tablets.listed()) {
      const PreferenceList& owners = state.owners[tablet.partition.value()];
      if (IsListed(owners, member.id)) copies += tablet.slots();
      if (owners.front() == member.id) firsts += tablet.slots();
    }
    EXPECT_LE(copies, most * state.replicas) << member.name;
    EXPECT_LE(firsts, most) << member.name;
  }
}

void ExpectEvenShards(const ClusterState& state, int shards) {
  std::map<std::pair<MemberId, int>, double> firsts;
  for (const Tablet& tablet : state.FindBucket("wide")->tablets.listed())
    firsts[{state.owners[tablet.partition.value()].front(), tablet.partition.value() % shards}] += tablet.slots();
  const size_t count = state.members.size() * static_cast<size_t>(shards);
  EXPECT_EQ(firsts.size(), count) << "some shards run nothing";
  for (const auto& [shard, slots] : firsts) EXPECT_LE(slots, 1.3 * kPartitionCount / static_cast<double>(count));
}

TEST(TabletPlansTest, T57SplitsKeepSlotsEvenAsTheClusterGrowsAndShrinks) {
  for (const int shards : {1, 2, 4}) {
    ClusterState state = topology_test::Cluster(3);
    state.level = kLevelOfTablets;
    const TabletMap tablets = *ChooseTablets(state, *ParseTabletWish("auto", shards), /*is_database=*/false);
    state = *CreateTypedBucket(state, "wide", BucketPlacement::kSpread, {.tablets = tablets});
    for (const size_t size : {5U, 12U, 4U}) {
      SCOPED_TRACE(absl::StrCat(size, " members of ", shards, " shards"));
      while (state.members.size() < size) state = topology_test::Joined(state);
      for (size_t i = size; i < state.members.size(); ++i) state.members[i].status = MemberStatus::kLeaving;
      state.owners = PlanTopology(state)->owners;
      state.members = Staying(state);
      SplitUntilRest(shards, &state);
      ExpectEvenSlots(state);
      ExpectEvenShards(state, shards);
    }
  }
}

TEST(TabletPlansTest, OnlyAPlanThatCanStillComeHoldsSplitsUp) {
  ClusterState four = topology_test::Cluster(4);
  four.level = kLevelOfTablets;
  // The number was chosen for more shards than any of these clusters has, so it doesn't bind them.
  const TabletMap one = *ChooseTablets(four, *ParseTabletWish("1", /*shards=*/8), /*is_database=*/false);
  const auto splits = [&one](const ClusterState& state) { return SplitNeed(state, 2).TooCoarse(one).has_value(); };
  EXPECT_TRUE(splits(four));

  ClusterState leaving = four;
  leaving.members.back().status = MemberStatus::kLeaving;
  EXPECT_FALSE(splits(leaving));
  leaving.owners = PlanTopology(leaving)->owners;
  EXPECT_TRUE(splits(leaving)) << "it owns nothing any more";

  const ClusterState three = *RemoveLost("n4")(four);
  EXPECT_FALSE(splits(three)) << "a plan will make the missing copies";
  ClusterState whole = three;
  whole.owners = PlanTopology(three)->owners;
  EXPECT_TRUE(splits(*RemoveLost("n3")(whole))) << "two members have all the copies that they can have";
}

TEST(TabletPlansTest, AChosenNumberHoldsWhereMembersHaveUnequalShards) {
  ClusterState state = topology_test::Cluster(3);
  state.level = kLevelOfTablets;
  const TabletMap chosen = *ChooseTablets(state, *ParseTabletWish("1", /*shards=*/4), /*is_database=*/false);
  ShardCounts shards(2);
  shards.Set(state.members.back().id, 4);
  EXPECT_FALSE(SplitNeed(state, shards).TooCoarse(chosen).has_value());
  EXPECT_FALSE(HasAutomaticTablets(chosen, state));
  const TabletMap restored = *ChooseTablets(state, *ParseTabletWish(AutomaticTabletsWord(20), 1), false);
  EXPECT_EQ(restored.size(), 20U);
  EXPECT_TRUE(HasAutomaticTablets(restored, state));
}

}  // namespace tablet_plans_test
}  // namespace henge
