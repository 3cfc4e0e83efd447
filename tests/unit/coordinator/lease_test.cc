// Conditional mutations of strict buckets take a lease on their key (P43).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/pacing/key_turns.h"
#include "coordinator/request_checks.h"
#include "core/model/quorum/key_leases.h"
#include "core/model/versions/read_edge.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace lease_test {

using Reply = std::shared_ptr<std::optional<ClientReply>>;

constexpr uint64_t kStampBefore = uint64_t{1} << 62;
const Object kFirst = MakeObject({{.store = 2, .counter = 1, .value = "first"}});
const Object kSecond = MakeObject({{.store = 2, .counter = 2, .value = "second"}});

class LeaseTest : public ::testing::Test {
 protected:
  LeaseTest() { rig.local.records["k"] = kFirst; }

  ClientRequest Conditional(const Object& seen, OpId op = {11, 22}) {
    ClientRequest put = With(Put("new"), 2, QuorumMode::kStrict);
    put.if_unchanged = true;
    put.context = rig.Seal({seen.vv(), seen.MaxHlc()});
    put.op_id = op;
    put.budget = std::chrono::seconds(5);
    return put;
  }

  void AnswerLease(uint32_t from, absl::StatusOr<LeaseReply> reply) {
    const auto open = rig.transport.Open<LeaseRequest>(MemberId(from));
    ASSERT_FALSE(open.empty()) << "no request for a lease is open at n" << from;
    rig.transport.Answer(open[0], reply.ok() ? absl::StatusOr<PeerReply>(*reply) : reply.status());
  }

  void ExpectApplied(const Reply& reply) {
    ASSERT_TRUE(reply->has_value());
    EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
    EXPECT_EQ((*reply)->outcome, MutationOutcome::kApplied);
    EXPECT_EQ((*reply)->siblings, 1u);
  }

  Rig rig;
};

TEST_F(LeaseTest, P43NothingIsMintedBeforeAMajorityHasGivenTheLease) {
  const Reply reply = rig.Send(Conditional(kFirst));
  EXPECT_EQ(rig.ReadPeer(), 0u);
  AnswerLease(2, LeaseReply{.granted = true});
  rig.AnswerRead(rig.ReadPeer(), Same());
  ASSERT_EQ(rig.local.mints, 1);
  EXPECT_EQ(rig.local.commands[0].stamp, rig.local.leases[0].stamp);
  rig.Ack(2);
  ExpectApplied(reply);
  EXPECT_EQ(rig.local.leases.back().wish, LeaseWish::kEnd);
}

TEST_F(LeaseTest, P43TheStampExceedsThoseOfEarlierHolders) {
  const Reply reply = rig.Send(Conditional(kFirst));
  AnswerLease(2, LeaseReply{.granted = true, .stamp_before = kStampBefore});
  EXPECT_EQ(rig.ReadPeer(), 0u) << "the owners don't know the stamp yet";
  AnswerLease(3, LeaseReply{.granted = true});  // late, to the first question
  AnswerLease(2, LeaseReply{.granted = true, .stamp_before = kStampBefore});
  rig.AnswerRead(rig.ReadPeer(), Same());
  ASSERT_EQ(rig.local.mints, 1);
  EXPECT_GT(rig.local.commands[0].stamp, kStampBefore);
  rig.Ack(2);
  ExpectApplied(reply);
}

TEST_F(LeaseTest, P43WaitsForTheHolderOfTheLease) {
  const Reply reply = rig.Send(Conditional(kFirst));
  AnswerLease(2, LeaseReply{});
  AnswerLease(3, LeaseReply{});
  EXPECT_FALSE(reply->has_value());
  EXPECT_EQ(rig.local.leases.back().wish, LeaseWish::kEnd) << "or two coordinators would wait for each other";
  rig.loop.Pass(std::chrono::milliseconds(2));
  while (!rig.transport.Open<LeaseRequest>(MemberId(2)).empty()) AnswerLease(2, LeaseReply{.granted = true});
  rig.AnswerRead(rig.ReadPeer(), Same());
  rig.Ack(2);
  ExpectApplied(reply);
}

// Two coordinators that each have the lease from one owner would block the key until their requests end.
TEST_F(LeaseTest, P43WaitsForASilentOwnerOnlyForItsUsualTime) {
  rig.Send(Conditional(kFirst));
  AnswerLease(2, LeaseReply{});
  const auto silent = rig.transport.Open<LeaseRequest>(MemberId(3));
  ASSERT_EQ(silent.size(), 1u);
  EXPECT_LT(rig.transport.sent[silent[0]].deadline, rig.clock.now + kLeaseTime / 4);
}

TEST_F(LeaseTest, OneAfterTheOtherAtOneCoordinator) {
  const Reply first = rig.Send(Conditional(kFirst));
  const Reply second = rig.Send(Conditional(kFirst, {11, 23}));
  EXPECT_EQ(rig.transport.CountTo<LeaseRequest>(MemberId(2)), 1);
  AnswerLease(2, LeaseReply{.granted = true});
  rig.AnswerRead(rig.ReadPeer(), Same());
  rig.Ack(2);
  ExpectApplied(first);
  // Its own record shows that the key has changed: nobody else is asked.
  ASSERT_TRUE(second->has_value());
  EXPECT_TRUE(absl::IsAborted((*second)->status)) << (*second)->status;
  EXPECT_EQ((*second)->outcome, MutationOutcome::kNotApplied);
  EXPECT_EQ(rig.local.mints, 1);
}

TEST_F(LeaseTest, AWaitForTheTurnEndsAtTheDeadline) {
  rig.Send(Conditional(kFirst));
  const Reply second = rig.Send(Conditional(kFirst, {11, 23}));
  rig.loop.Pass(std::chrono::seconds(6));
  ASSERT_TRUE(second->has_value());
  EXPECT_TRUE(absl::IsDeadlineExceeded((*second)->status)) << (*second)->status;
  EXPECT_EQ((*second)->outcome, MutationOutcome::kNotApplied);
}

// Without a bound, such writes would take the places of requests for other keys.
TEST_F(LeaseTest, OneThatFindsNoPlaceInTheQueueOfItsKeyIsRefusedAtOnce) {
  for (uint64_t i = 0; i <= kTurnsWaitingMax; ++i) EXPECT_FALSE(rig.Send(Conditional(kFirst, {11, i}))->has_value());
  const Reply refused = rig.Send(Conditional(kFirst, {12, 1}));
  ASSERT_TRUE(refused->has_value());
  EXPECT_TRUE(absl::IsResourceExhausted((*refused)->status)) << (*refused)->status;
  EXPECT_EQ((*refused)->outcome, MutationOutcome::kNotApplied);
  EXPECT_GT((*refused)->retry_after_ms, 0) << "else it would say that the disk is full";
  EXPECT_TRUE((*refused)->busy_key) << "else the client would slow down its requests for other keys";
}

TEST_F(LeaseTest, ASlowDiskHoldsNoReplyBackBeyondTheDeadline) {
  rig.local.on_disk = true;
  const Reply reply = rig.Send(Conditional(kFirst));
  rig.loop.Pass(std::chrono::seconds(6));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsDeadlineExceeded((*reply)->status)) << (*reply)->status;
}

TEST_F(LeaseTest, P38ADeleteWithoutAContextCoversWhatItFinds) {
  ClientRequest remove = With(Delete(), 2, QuorumMode::kStrict);
  remove.if_unchanged = true;
  const Reply reply = rig.Send(remove);
  AnswerLease(2, LeaseReply{.granted = true});
  rig.AnswerRead(rig.ReadPeer(), Same());
  EXPECT_EQ(rig.local.mints, 1);
  rig.Ack(2);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
}

// The commit takes longer than the lease.
class SlowCommitTest : public LeaseTest, public ::testing::WithParamInterface<bool> {};

TEST_P(SlowCommitTest, P43AnAckAfterTheEndOfTheLeaseNeedsItsOwnersAgain) {
  const bool kept = GetParam();  // else another coordinator may have had the lease since
  const Reply reply = rig.Send(Conditional(kFirst));
  AnswerLease(2, LeaseReply{.granted = true});
  rig.local.hold_commits = true;
  rig.AnswerRead(rig.ReadPeer(), Same());
  rig.Ack(2);
  rig.loop.Pass(kLeaseTime);
  rig.local.ReleaseCommits();
  ASSERT_FALSE(reply->has_value());
  for (const uint32_t owner : {2, 3}) {
    while (!rig.transport.Open<LeaseRequest>(MemberId(owner)).empty()) {
      AnswerLease(owner, LeaseReply{.granted = kept});
    }
  }
  ASSERT_TRUE(reply->has_value());
  EXPECT_EQ((*reply)->outcome, kept ? MutationOutcome::kApplied : MutationOutcome::kUnknown);
  EXPECT_EQ((*reply)->status.ok(), kept) << (*reply)->status;
}

INSTANTIATE_TEST_SUITE_P(Leases, SlowCommitTest, ::testing::Bool());

// The first attempt had no answer. Its version may be older than one that nobody has seen yet.
TEST_F(LeaseTest, P43ARetryGivesItsVersionTheNewestStamp) {
  ClientRequest retry = Conditional({});
  retry.retry = true;
  rig.local.records["k"] = MakeObject(
      {{.store = 2, .counter = 1, .value = "new", .op_id = retry.op_id, .request_hash = RequestHash(retry)}});
  const Reply reply = rig.Send(retry);
  AnswerLease(2, LeaseReply{.granted = true});
  rig.AnswerRead(rig.ReadPeer(), Same());
  ASSERT_EQ(rig.local.mints, 1);
  EXPECT_TRUE(rig.local.commands[0].again);
  EXPECT_EQ(rig.local.commands[0].mutation.op_id, retry.op_id);
  rig.Ack(2);
  ExpectApplied(reply);
}

TEST_F(LeaseTest, P7AVersionThatIsMintedAgainKeepsItsStamp) {
  rig.Send(Conditional(kFirst));
  AnswerLease(2, LeaseReply{.granted = true});
  rig.AnswerRead(rig.ReadPeer(), Same());
  rig.local.amnesia = true;
  rig.AnswerMerge(2, MergeReply{.minter_counter = 7});
  ASSERT_EQ(rig.local.mints, 2);
  EXPECT_EQ(rig.local.commands[1].stamp, rig.local.leases[0].stamp);
}

TEST_F(LeaseTest, ARefusedOneGivesTheLeaseBack) {
  const Reply reply = rig.Send(Conditional(kFirst));
  AnswerLease(2, LeaseReply{.granted = true});
  rig.AnswerRead(rig.ReadPeer(), Found(kSecond));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsAborted((*reply)->status)) << (*reply)->status;
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kNotApplied);
  EXPECT_EQ(rig.local.leases.back().wish, LeaseWish::kEnd);
  EXPECT_EQ(rig.local.mints, 0);
}

}  // namespace lease_test
}  // namespace henge::coordinator_test
