#include "tools/cli/cluster/cluster_health.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "tools/cli/cluster/member_problems.h"

namespace henge::cli {
namespace cluster_health_test {

// Members 1 to 3 own everything, and one partition of the strict default bucket moves to 4 to 6.
Ring MovingRing() {
  std::vector<InitialMember> members;
  for (int i = 1; i <= 6; ++i) {
    members.push_back({absl::StrCat("n", i), absl::StrCat("h:", i), absl::StrCat("h:", 10 + i), "", 100});
  }
  ClusterState state = *MakeInitialState("test", 3, members);
  state.buckets[0].mode = BucketMode::kStrict;
  state.owners.assign(kPartitionCount, {MemberId(1), MemberId(2), MemberId(3)});
  state.moves[PartitionId(5)] = {
      .step = MoveStep::kCopying, .before = LayoutEpoch(1), .others = {MemberId(4), MemberId(5), MemberId(6)}};
  return Ring(std::move(state));
}

// All members serve but those from `silent_from` on.
std::vector<MemberAnswer> AnswersOf(const Ring& ring, MemberId silent_from) {
  const std::vector<Ownership> ownership = CountOwnership(ring.state());
  std::vector<MemberAnswer> answers;
  for (const Member& member : ring.state().members) {
    NodeStatus status;
    status.cluster = ring.cluster().value();
    status.state = "serving";
    MemberAnswer answer{&member, ownership[answers.size()], std::move(status)};
    if (member.id >= silent_from) answer.status = absl::UnavailableError("away");
    answers.push_back(std::move(answer));
  }
  return answers;
}

TEST(ClusterHealthTest, P27AStrictWriteNeedsItsQuorumAlsoWhereAPartitionMovesTo) {
  const Ring ring = MovingRing();
  EXPECT_TRUE(HealthOf(ring, AnswersOf(ring, MemberId(7))).whole());
  const ClusterHealth health = HealthOf(ring, AnswersOf(ring, MemberId(5)));
  EXPECT_EQ(health.unreadable, 0);
  EXPECT_EQ(health.unwritable, 1);
}

TEST(ClusterHealthTest, P37AMemberWithoutRoomTakesNoWrites) {
  const Ring ring = MovingRing();
  std::vector<MemberAnswer> answers = AnswersOf(ring, MemberId(7));
  answers[0].status->disk = "no-copies";
  answers[1].status->disk = "control-only";
  EXPECT_TRUE(HealthOf(ring, answers).whole());
  answers[2].status->disk = "full";
  const ClusterHealth health = HealthOf(ring, answers);
  EXPECT_EQ(health.serving, 6);
  EXPECT_EQ(health.unreadable, 0);
  EXPECT_EQ(health.unwritable, kPartitionCount);
  EXPECT_EQ(Summary(health), "6 of 6 members serve. There is no quorum: no key can be written");
}

TEST(ClusterHealthTest, AnOldDifferenceIsAProblemOnlyWithAnOwnerThatAnswers) {
  NodeStatus status;
  status.entropy = {{.oldest_ms = 7'200'000, .unreachable = true}, {.oldest_ms = 60'000}};
  EXPECT_TRUE(ProblemsOf("n1", status).empty());
  status.entropy[0].unreachable = false;
  EXPECT_EQ(ProblemsOf("n1", status).at(0).what,
            "has differed from a live owner for 2 h 0 min, so some writes lack a copy");
}

TEST(ClusterHealthTest, EachThrottleIsAProblemThatSaysWhy) {
  NodeStatus status;
  status.figures = {{.name = "henge_reaping_write_limit", .labels = {{"bucket", "web"}}},
                    {.name = "henge_reaping_slowdowns_total", .value = 9},
                    {.name = "henge_copy_write_delay_microseconds"}};
  EXPECT_TRUE(ProblemsOf("n1", status).empty());
  status.figures[1].lately = 2;
  EXPECT_TRUE(ProblemsOf("n1", status).at(0).what.starts_with("throttles the writes of a bucket just now, as"));
  status.figures[0].value = 1000;
  status.figures[2].value = 50;
  status.reaping_waits = {{.why = "hint", .text = "n2 keeps a hint for n3", .partitions = 1}};
  const std::vector<Problem> problems = ProblemsOf("n1", status);
  ASSERT_EQ(problems.size(), 2);
  EXPECT_EQ(problems[0].what,
            "throttles the writes of bucket web to 1000 keys per second, as its keys are deleted or expire faster than "
            "reaping erases them (n2 keeps a hint for n3)");
  EXPECT_EQ(problems[1].what,
            "throttles writes by 50 microseconds for each key, as they outrun the copy of a conversion or a split");
  status.figures = {{.name = "henge_pubsub_full_queues", .value = 1}};
  EXPECT_EQ(ProblemsOf("n1", status).at(0).what,
            "throttles publishers, as their messages outrun the link to 1 member with subscribers");
}

TEST(ClusterHealthTest, ADefaultQuorumAboveTheNumberOfOwnersMeansAllOfThem) {
  ClusterState state = *MakeInitialState("test", 3, {{.name = "n1"}, {.name = "n2"}});
  state.buckets[0].read_quorum = state.buckets[0].write_quorum = 3;
  const Ring ring(std::move(state));
  EXPECT_TRUE(HealthOf(ring, AnswersOf(ring, MemberId(3))).whole());
  EXPECT_FALSE(HealthOf(ring, AnswersOf(ring, MemberId(2))).whole());
}

TEST(ClusterHealthTest, ABucketMayNeedMoreMembersThanTheDefaultOne) {
  ClusterState state = *MakeInitialState("test", 3, {{.name = "n1"}, {.name = "n2"}, {.name = "n3"}});
  state.buckets.push_back({.id = BucketId(2), .name = "money", .write_quorum = 3, .mode = BucketMode::kStrict});
  const Ring ring(std::move(state));
  EXPECT_EQ(Summary(HealthOf(ring, AnswersOf(ring, MemberId(4)))),
            "3 of 3 members serve. All keys can be read and written; no other may fail");
  const ClusterHealth health = HealthOf(ring, AnswersOf(ring, MemberId(3)));
  EXPECT_FALSE(health.whole());
  EXPECT_EQ(Summary(health), "2 of 3 members serve. There is no quorum for all keys of bucket money");
  EXPECT_EQ(HealthOf(ring, AnswersOf(ring, MemberId(2))).without_quorum, std::vector<std::string>{"money"});
}

TEST(ClusterHealthTest, P54TheMembersNameTheClusterVersionByWhichOneOwnerServesARead) {
  ClusterState state = MovingRing().state();
  state.buckets[0].mode = BucketMode::kSloppy;
  const Ring ring(std::move(state));
  std::vector<MemberAnswer> answers = AnswersOf(ring, MemberId(7));
  answers[0].status = answers[1].status = absl::UnavailableError("away");
  answers[2].status->upgrade.release = "0.5";
  EXPECT_EQ(HealthOf(ring, answers).unreadable, kPartitionCount);
  answers[2].status->upgrade.release = "0.6";
  EXPECT_EQ(HealthOf(ring, answers).unreadable, 0);
}

TEST(ClusterHealthTest, APartitionIsShortOfCopiesIfItsMoveDoesNotMakeThem) {
  ClusterState state = MovingRing().state();
  EXPECT_EQ(CountShortOfCopies(state), 0);
  PartitionMove& move = state.moves[PartitionId(5)];
  state.owners[5].pop_back();
  EXPECT_EQ(CountShortOfCopies(state), 0) << "the new list is full";
  move.step = MoveStep::kSwitched;
  EXPECT_EQ(CountShortOfCopies(state), 1) << "the lists have changed places";
  for (size_t i = 2; i < 6; ++i) state.members[i].status = MemberStatus::kLeaving;
  EXPECT_EQ(CountShortOfCopies(state), 0) << "two members can't hold a third copy";
}

TEST(ClusterHealthTest, WhatIsSaidOfAWholeClusterFitsATerminalOf80Columns) {
  for (int members : {1, 2, 3, 99}) {
    const std::string text = Summary(
        {.members = members, .answering = members, .serving = members, .may_fail = std::min(1, (members - 1) / 2)});
    EXPECT_LE(text.size(), 80u) << text;
  }
}

TEST(ClusterHealthTest, TheKeysOfADroppedBucketDoNotCount) {
  const Ring ring = MovingRing();
  NodeStatus status;
  status.keys = {{.bucket = 1, .live = 3, .records = 4}, {.bucket = 9, .live = 5, .records = 5}};
  EXPECT_EQ(KeysHeldBy(ring.state(), status).live, 3u);
}

TEST(ClusterHealthTest, WhilePartitionsMoveTheKeysAreEstimated) {
  const Ring ring = MovingRing();
  EXPECT_TRUE(CountKeys(ring.state(), AnswersOf(ring, MemberId(7)))[0].estimated);
}

}  // namespace cluster_health_test
}  // namespace henge::cli
