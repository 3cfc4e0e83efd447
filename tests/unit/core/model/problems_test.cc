#include "node/model/problems.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "absl/strings/str_cat.h"

namespace henge {
namespace problems_test {

using testing::HasSubstr;

ClusterState InZones(const std::vector<std::string>& zones) {
  std::vector<InitialMember> members;
  for (const std::string& zone : zones)
    members.push_back({.name = absl::StrCat("n", members.size() + 1), .zone = zone});
  return *MakeInitialState("test", 3, members);
}

std::map<MemberId, ServingMember> AllOf(const ClusterState& state) {
  std::map<MemberId, ServingMember> serving;
  for (const Member& member : state.members) serving[member.id] = {};
  return serving;
}

ClusterHealth HealthWith(const ClusterState& state, const std::map<MemberId, ServingMember>& serving) {
  return HealthOf(Ring(state), serving, static_cast<int>(serving.size()));
}

TEST(ProblemsTest, AClusterThatIsWellHasNone) {
  for (const auto& zones :
       std::vector<std::vector<std::string>>{{""}, {"", ""}, {"a", "a", "a"}, {"a", "b", "c", "a"}}) {
    EXPECT_TRUE(ProblemsOfState(InZones(zones)).empty()) << zones.size();
  }
  EXPECT_TRUE(ProblemsOfMetrics("n1", [](std::string_view) { return 0; }).empty());
}

TEST(ProblemsTest, CopiesInOneZoneAreCountedUnlessAMoveSeparatesThem) {
  ClusterState state = InZones({"a", "b", "c", "a"});
  state.owners[5] = state.owners[6] = {MemberId(1), MemberId(4), MemberId(2)};
  state.moves[PartitionId(6)] = {.others = {MemberId(1), MemberId(3), MemberId(2)}};
  EXPECT_EQ(CountSharingAZone(state), 1);
  const std::vector<Problem> problems = ProblemsOfState(state);
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_THAT(problems[0].what, HasSubstr("one zone (a) holds several copies of 1 partition,"));
  EXPECT_THAT(problems[0].advice, HasSubstr("henge cluster plan"));
}

TEST(ProblemsTest, TwoZonesAreTooFewForThreeCopies) {
  const ClusterState state = InZones({"a", "b", "a"});
  EXPECT_EQ(CountSharingAZone(state), kPartitionCount);
  EXPECT_THAT(ProblemsOfState(state).at(0).advice, HasSubstr("add a member in a further zone"));
}

TEST(ProblemsTest, AStrictBucketWhoseQuorumsDoNotOverlapIsOne) {
  ClusterState state = InZones({"", "", "", "", ""});
  state.buckets.push_back({.id = BucketId(2), .name = "sure", .read_quorum = 2, .write_quorum = 2});
  state.replicas = 5;
  EXPECT_TRUE(ProblemsOfState(state).empty()) << "a sloppy bucket promises no overlap";
  state.buckets.back().mode = BucketMode::kStrict;
  EXPECT_THAT(ProblemsOfState(state).at(0).what, HasSubstr("strict bucket sure don't overlap among 5 copies"));
  state.replicas = 3;
  state.replicas_wanted = 5;
  EXPECT_TRUE(ProblemsOfState(state).empty());
}

TEST(ProblemsTest, PausedMovesAreOne) {
  ClusterState state = InZones({"", "", "", ""});
  const PartitionMove move{.others = {MemberId(1), MemberId(3), MemberId(2)}};
  state.moves = {{PartitionId(1), move}, {PartitionId(2), move}};
  EXPECT_TRUE(ProblemsOfState(state).empty());
  state.moves[PartitionId(2)].paused = true;
  EXPECT_EQ(ProblemsOfState(state).at(0).what, "the moves of 1 partition are paused");
}

TEST(ProblemsTest, EachMetricOfTroubleMakesOneAndOnlyALossIsCritical) {
  for (const std::string_view trouble :
       {"henge_partitions_lost", "henge_partitions_unconfirmed", "henge_records_quarantined_total",
        "henge_storage_unreadable_blocks_total", "henge_security_files_refused", "henge_log_lines_lost_total"}) {
    const auto problems = ProblemsOfMetrics("n1", [trouble](std::string_view name) { return name == trouble ? 2 : 0; });
    ASSERT_EQ(problems.size(), 1u) << trouble;
    EXPECT_EQ(problems[0].critical, trouble == "henge_partitions_lost");
  }
}

TEST(MarginTest, ABrokenLinkTakesTheMarginButNoQuorum) {
  const ClusterState state = InZones({"", "", "", "", ""});
  std::map<MemberId, ServingMember> serving = AllOf(state);
  EXPECT_EQ(HealthWith(state, serving).may_fail, 1);
  serving[MemberId(1)].unreached = {MemberId(3)};
  EXPECT_EQ(TextOf(HealthWith(state, serving)),
            "5 of 5 members serve. All keys can be read and written; no other may fail");
}

TEST(MarginTest, AKeyHasNoQuorumIfNoMemberReachesOne) {
  const ClusterState state = InZones({"", "", ""});
  std::map<MemberId, ServingMember> serving = {{MemberId(1), {.unreached = {MemberId(2)}}}, {MemberId(2), {}}};
  EXPECT_TRUE(HealthWith(state, serving).has_quorum());
  EXPECT_FALSE(HealthWith(state, serving).whole()) << "the clients of n1 get errors";
  serving[MemberId(2)].unreached = {MemberId(1)};
  EXPECT_EQ(HealthWith(state, serving).unreadable, kPartitionCount);
}

TEST(MarginTest, P14AStrictReadOfOneOwnerNeedsAllToHoldItsAnswer) {
  ClusterState state = InZones({"", "", ""});
  state.buckets.push_back({.id = BucketId(2), .name = "fast", .read_quorum = 1});
  EXPECT_EQ(HealthWith(state, AllOf(state)).may_fail, 1);
  state.buckets.back().mode = BucketMode::kStrict;
  EXPECT_EQ(HealthWith(state, AllOf(state)).may_fail, 0);
  EXPECT_THAT(ProblemsOfState(state).at(0).what, HasSubstr("a quorum of bucket fast needs all owners"));
}

TEST(MarginTest, P15AnUnconfirmedCopyAnswersNoStrictRead) {
  ClusterState state = InZones({"", "", ""});
  state.buckets.push_back({.id = BucketId(2), .name = "money", .mode = BucketMode::kStrict});
  const auto unconfirmed = [](std::string_view name) { return name == "henge_partitions_unconfirmed" ? 9 : 0; };
  EXPECT_EQ(TextOf(HealthWith(state, {{MemberId(2), AbilitiesOf(0, "plenty", unconfirmed)}, {MemberId(3), {}}})),
            "2 of 3 members serve. There is no quorum for all keys of bucket money");
}

TEST(MarginTest, TheSummarySaysThatDataWasLost) {
  const ClusterState state = InZones({"", "", ""});
  std::map<MemberId, ServingMember> serving = AllOf(state);
  serving[MemberId(2)] =
      AbilitiesOf(0, "plenty", [](std::string_view name) { return name == "henge_partitions_lost"; });
  EXPECT_THAT(TextOf(HealthWith(state, serving)), HasSubstr("3 of 3 members serve. Data was lost. All keys"));
}

}  // namespace problems_test
}  // namespace henge
