// Members that are lost for good: how they are removed, and how a new member takes their place.
#include "membership/topology/lost_member.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/model/ring/cluster_health.h"
#include "tests/unit/membership/topology_states.h"

namespace henge::topology_test {
namespace lost_member_test {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// The former owner would have deleted its copy, and the lost member has none.
TEST(LostMemberTest, AMoveToALostMemberTurnsBackWhileTheFormerOwnerHasItsCopy) {
  const MemberId a(1), b(2), former(3), lost(4);
  const PartitionId partition(7);
  for (const MoveStep step : {MoveStep::kSwitched, MoveStep::kClosing}) {
    ClusterState state = Cluster(4);
    state.owners.assign(kPartitionCount, {a, b, former});
    state.owners[partition.value()] = {a, b, lost};
    state.moves[partition] = {.step = step, .others = {a, b, former}};
    const absl::StatusOr<ClusterState> next = After(state, RemoveLost("n4"));
    ASSERT_TRUE(next.ok()) << next.status();
    const bool back = step == MoveStep::kSwitched;
    EXPECT_EQ(next->owners[partition.value()], back ? PreferenceList({a, b, former}) : PreferenceList({a, b}));
    EXPECT_EQ(next->moves.contains(partition), !back);
    EXPECT_EQ(next->epochs[partition.value()], LayoutEpoch(next->version.value()));
  }
}

// n2 has the only copy of 100 partitions, and one of two copies of another one.
TEST(LostMemberTest, OnlyASilentMemberIsLostAndOnlyWhoKnowsThePriceGivesItUp) {
  ClusterState state = Cluster(3);
  state.owners.assign(kPartitionCount, {MemberId(1), MemberId(3)});
  for (size_t p = 0; p < 100; ++p) state.owners[p] = {MemberId(2)};
  state.owners[100] = {MemberId(1), MemberId(2)};
  const std::string price = LossText(state, *state.FindMemberByName("n2"));
  EXPECT_EQ(price,
            "n2 owns 101 partitions, which would have one copy less. 100 of them have no other copy: their data would "
            "be lost. Writes that only n2 holds would be lost");
  EXPECT_THAT(LossText(state, *state.FindMemberByName("n1")), Not(HasSubstr("no other copy")));

  const auto refusal = [&state](bool answers, bool force) {
    const absl::Status status = CheckLost(state, "n2", answers, force);
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    return std::string(status.message());
  };
  for (const bool force : {false, true}) EXPECT_THAT(refusal(true, force), HasSubstr("'henge cluster leave n2'"));
  EXPECT_THAT(refusal(false, false), AllOf(HasSubstr(price), HasSubstr("add --force")));
  EXPECT_TRUE(CheckLost(state, "n2", false, true).ok());
  EXPECT_TRUE(CheckLost(state, "n9", false, false).ok()) << "the change itself names the members";
}

TEST(LostMemberTest, AMemberOfAnotherZoneReplacesNobodyIfCopiesWouldShareAZone) {
  ClusterState state = Joined(Cluster(4, {"a", "b", "c", "d"}));
  for (const bool lost : {false, true}) {
    state.members[4].zone = "b";
    const absl::Status refused = After(state, ReplaceMember("n1", "n5", lost)).status();
    EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
    EXPECT_THAT(std::string(refused.message()),
                AllOf(HasSubstr("partitions would have several copies in zone b"), HasSubstr("a member in zone a")));
    for (const char* zone : {"", "a", "e"}) {
      state.members[4].zone = zone;
      EXPECT_TRUE(After(state, ReplaceMember("n1", "n5", lost)).ok()) << zone;
    }
  }
  // The way that the refusal names.
  state.members[4].zone = "b";
  const ClusterState moved = Moved(*Committed(*After(state, LetLeave("n1"))));
  for (const PreferenceList& owners : moved.owners) ASSERT_EQ(ZonesOf(moved, owners), 3u);
}

TEST(LostMemberTest, P37AMemberWithoutRoomReplacesNobody) {
  const ClusterState state = Joined(Cluster(3));
  constexpr uint64_t kGiB = uint64_t{1} << 30;
  Spaces spaces;
  for (uint32_t id = 1; id <= 4; ++id)
    spaces[MemberId(id)] = {.data_bytes = id < 4 ? 16 * kGiB : 0, .room_bytes = kGiB};
  const absl::Status refused = CheckRoomToReplace(state, spaces, "n2", "n4");
  EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()), HasSubstr("about 16384 MiB and has room for 1024 MiB"));
  EXPECT_THAT(std::string(refused.message()), HasSubstr("'henge cluster leave n2'"));
  spaces[MemberId(4)].room_bytes = 15 * kGiB;
  EXPECT_TRUE(CheckRoomToReplace(state, spaces, "n2", "n4").ok()) << "the sizes are estimates";
  spaces.erase(MemberId(2));
  EXPECT_TRUE(CheckRoomToReplace(state, spaces, "n2", "n4").ok()) << "n2 is lost: the others tell how much it had";
  spaces[MemberId(4)].room_bytes = 14 * kGiB;
  EXPECT_THAT(std::string(CheckRoomToReplace(state, spaces, "n2", "n4").message()),
              HasSubstr("'henge cluster remove n2 --force'"));
  spaces.erase(MemberId(4));
  EXPECT_TRUE(CheckRoomToReplace(state, spaces, "n2", "n4").ok()) << "it says nothing of its disk";
}

// n4 gets its share. When half of the moves have begun, n2 is lost, and n5 takes its place.
TEST(LostMemberTest, ANewMemberReplacesALostOneWhileDataMoves) {
  ClusterState state = *Committed(Joined(Cluster(3)));
  std::vector<ReadyMove> half;
  for (const auto& [partition, move] : state.moves) {
    if (partition.value() % 2 == 0) half.push_back({partition, state.epochs[partition.value()], move.step});
  }
  state = *After(*After(state, TakeSteps(half)), PauseMoves(true));
  state = Joined(std::move(state));
  EXPECT_TRUE(absl::IsFailedPrecondition(After(state, ReplaceMember("n2", "n5", false)).status()))
      << "a live member can wait";
  const absl::StatusOr<ClusterState> replaced = After(state, ReplaceMember("n2", "n5", true));
  ASSERT_TRUE(replaced.ok()) << replaced.status();
  EXPECT_EQ(*ClusterState::Decode(replaced->Encode()), *replaced);

  const MemberId lost(2), heir(5);
  Assignment wanted = state.owners;
  for (size_t p = 0; p < wanted.size(); ++p) {
    const auto move = state.moves.find(PartitionId(static_cast<uint16_t>(p)));
    if (move != state.moves.end()) wanted[p] = move->second.others;
    if (move != state.moves.end() && move->second.step != MoveStep::kPlanned) {
      EraseIf(&wanted[p], [lost](MemberId member) { return member == lost; });
    } else {
      std::replace(wanted[p].begin(), wanted[p].end(), lost, heir);
    }
  }
  for (const auto& [partition, move] : replaced->moves) {
    ASSERT_EQ(move.paused, state.moves.contains(partition)) << "who replaces a lost member needn't wait for the others";
  }
  const ClusterState moved = Moved(*After(*replaced, PauseMoves(false)));
  EXPECT_TRUE(SameOwners(moved.owners, wanted));
  const ClusterState whole = Moved(*Committed(moved));
  EXPECT_TRUE(std::all_of(whole.owners.begin(), whole.owners.end(), [](const auto& list) { return list.size() == 3; }));
}

// Where auto_commit_joins is on, the members then make the missing copies.
TEST(LostMemberTest, TheStateSaysThatCopiesAreLostUntilAPlanIsCommitted) {
  ClusterState state = Joined(Cluster(4));
  EXPECT_FALSE(After(state, RemoveLost("n4"))->copies_lost) << "the first release has no place for it";
  state.level = kKnownLevels.newest;
  EXPECT_FALSE(After(state, RemoveLost("n5"))->copies_lost) << "it had none";
  EXPECT_FALSE(After(state, ReplaceMember("n4", "n5", true))->copies_lost) << "n5 gets them all";
  const ClusterState removed = *After(state, RemoveLost("n4"));
  EXPECT_TRUE(removed.copies_lost);
  EXPECT_EQ(*ClusterState::Decode(removed.Encode()), removed);
  EXPECT_FALSE(Committed(removed)->copies_lost);
}

// An operator also wants more data on n1. The next whole plan takes it from n4, which lies in the same zone.
TEST(LostMemberTest, AMissingCopyGoesToTheZoneThatHasNone) {
  const ClusterState wanted = *After(Cluster(6, {"a", "b", "c"}), SetMember("n1", {.weight = 300}));
  const ClusterState state = *After(wanted, RemoveLost("n6"));
  const absl::StatusOr<TopologyPlan> plan = PlanMissingCopies(state, {});
  ASSERT_TRUE(plan.ok()) << plan.status();
  for (const PreferenceList& owners : plan->owners) {
    std::set<std::string> zones;
    for (MemberId owner : owners) zones.insert(state.FindMember(owner)->zone);
    ASSERT_EQ(zones.size(), 3U);
  }
}

// Its moves would wait for it, and no other plan could begin. n3 and the lost n6 are zone c.
TEST(LostMemberTest, AMissingCopyNeedsNoAbsentMember) {
  const ClusterState state = *After(Cluster(6, {"a", "b", "c"}), RemoveLost("n6"));
  const auto planned = [&state](MemberId absent) {
    const absl::StatusOr<TopologyPlan> plan = PlanMissingCopies(state, {absent});
    EXPECT_TRUE(plan.ok()) << plan.status();
    return plan.ok() ? plan->copies : 0;
  };
  EXPECT_EQ(planned(MemberId(3)), 0U) << "a second copy in another zone would stay there";
  EXPECT_EQ(planned(MemberId(1)), static_cast<uint32_t>(CountShortOfCopies(state))) << "n1 has no part in them";
}

// The new member still waits for the plan that gives it its share. Otherwise auto_commit_joins would forget it.
TEST(LostMemberTest, WhoReplacesAMemberWithoutDataIsStillNew) {
  ClusterState state = Moved(*Committed(*After(Cluster(4), LetLeave("n4"))));
  state = Joined(std::move(state));
  state.members.back().is_new = true;
  const ClusterState removed = *After(state, RemoveMembers({MemberId(4)}, state.version));
  for (const ClusterState& before : {state, removed}) {
    for (const bool lost : {false, true}) {
      const auto replaced = After(before, ReplaceMember("n4", "n5", lost));
      ASSERT_TRUE(replaced.ok()) << replaced.status();
      EXPECT_TRUE(replaced->FindMemberByName("n5")->is_new);
      EXPECT_TRUE(replaced->moves.empty());
      const Member* const old = replaced->FindMemberByName("n4");
      ASSERT_EQ(old == nullptr, lost);
      EXPECT_TRUE(lost || old->status == before.members[3].status) << "nobody comes back from a removal";
    }
  }
  const auto replaced = After(state, ReplaceMember("n1", "n5", false));
  ASSERT_TRUE(replaced.ok()) << replaced.status();
  EXPECT_FALSE(replaced->FindMemberByName("n5")->is_new) << "it gets the partitions of n1";
}

}  // namespace lost_member_test
}  // namespace henge::topology_test
