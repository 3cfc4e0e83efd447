#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/release_level.h"
#include "core/model/ring/slot.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace forward_test {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::HasSubstr;

class Forward : public testing::Test {
 protected:
  explicit Forward(CoordinatorOptions options = {}) : rig_(5, options), key_(rig_.ForeignKey()) {}

  const FakeTransport::Sent& sent(size_t i) const { return rig_.transport.sent[i]; }
  const ClientRequest& forwarded(size_t i) const { return std::get<ForwardRequest>(sent(i).request).request; }
  void Answer(size_t i, absl::Status status, MutationOutcome outcome, uint32_t needed = 2) {
    ClientReply reply{.status = std::move(status), .outcome = outcome};
    reply.facts.needed = needed;
    reply.facts.coordinator = sent(i).to;
    rig_.transport.Answer(i, ForwardReply{reply});
  }

  Rig rig_;
  std::string key_;
};

TEST_F(Forward, ARequestGoesToOneOwnerAndItsReplyComesBackAsItIs) {
  ClientRequest get = Get(key_);
  get.budget = milliseconds(300);
  auto reply = rig_.Send(get);
  ASSERT_EQ(rig_.transport.sent.size(), 1u);
  EXPECT_TRUE(rig_.ring->IsOwner(PartitionOf(key_), sent(0).to));
  EXPECT_EQ(forwarded(0).budget, milliseconds(280)) << "the request carries its deadline, without the way back";
  EXPECT_EQ(sent(0).deadline, rig_.clock.now + milliseconds(300));
  ClientReply answer{.status = absl::OkStatus(), .values = {"v"}};
  answer.facts.coordinator = sent(0).to;
  rig_.transport.Answer(0, ForwardReply{answer});
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("v"));
  EXPECT_EQ((*reply)->facts.coordinator, sent(0).to);
  EXPECT_EQ(rig_.coordinator->figures().forwarded, 1u);
  EXPECT_FALSE(rig_.loop.has_timers());
}

TEST_F(Forward, P8AMutationIsValidUntilAnotherNodeMayBeAsked) {
  ClientRequest put = Put("v", key_);
  rig_.Send(put);
  ASSERT_TRUE(forwarded(0).valid_until.has_value());
  rig_.loop.Pass(*forwarded(0).valid_until - rig_.clock.now - milliseconds(1));
  ASSERT_EQ(rig_.transport.sent.size(), 1u);
  rig_.loop.Pass(milliseconds(1));
  ASSERT_EQ(rig_.transport.sent.size(), 2u);
  put.valid_until = rig_.clock.now + milliseconds(50);
  rig_.Send(put);
  EXPECT_TRUE(forwarded(2).valid_until == put.valid_until) << "the client asks another node sooner";
  rig_.Send(Get(key_));
  EXPECT_FALSE(forwarded(3).valid_until.has_value());
}

TEST_F(Forward, P8AnOwnerThatWasTooLateLeavesTheMutationToTheNextOne) {
  auto reply = rig_.Send(Put("v", key_));
  const Duration first = *forwarded(0).valid_until - rig_.clock.now;
  Answer(0, absl::DeadlineExceededError("the write was ready too late"), MutationOutcome::kNotApplied);
  ASSERT_EQ(rig_.transport.sent.size(), 2u);
  EXPECT_FALSE(reply->has_value());
  EXPECT_EQ(*forwarded(1).valid_until - rig_.clock.now, 2 * first) << "the write may take long everywhere";
  Answer(1, absl::OkStatus(), MutationOutcome::kApplied);
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kApplied);
}

TEST_F(Forward, P8APeersDeleteWithoutATimeLimitIsRefused) {
  ClusterState state = rig_.ring->state();
  state.level = kLevelOfReplacingWrites;
  rig_.coordinator->UpdateRing(std::make_shared<const Ring>(std::move(state)));
  const auto reply = rig_.Send(Delete(key_), Via::kAsFallback);
  ASSERT_TRUE(reply->has_value());
  EXPECT_EQ((*reply)->status.code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kNotApplied);
  EXPECT_THAT(std::string((*reply)->status.message()), HasSubstr("has not heard this node's clock"));
  EXPECT_TRUE(rig_.transport.sent.empty());
}

TEST_F(Forward, AForwardedRequestIsNeverForwardedAgain) {
  auto reply = rig_.Send(Put("v", key_), Via::kForwarded);
  ASSERT_TRUE(reply->has_value());
  EXPECT_EQ((*reply)->status.code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kNotApplied);
  EXPECT_THAT(std::string((*reply)->status.message()), HasSubstr("stale routing"));
  EXPECT_EQ((*reply)->facts.state_version, rig_.ring->version());
  EXPECT_TRUE(rig_.transport.sent.empty());
}

TEST_F(Forward, P8AMutationThatMayHaveRunIsRetriedElsewhereUnderTheSameOpId) {
  auto reply = rig_.Send(Put("v", key_));
  EXPECT_FALSE(forwarded(0).retry);
  EXPECT_FALSE(forwarded(0).op_id.IsNone()) << "this node sets the op_id, so that a retry is recognized";
  rig_.transport.Answer(0, absl::UnavailableError("the connection broke"));
  ASSERT_EQ(rig_.transport.sent.size(), 2u);
  EXPECT_NE(sent(1).to, sent(0).to);
  EXPECT_TRUE(forwarded(1).retry);
  EXPECT_EQ(forwarded(1).op_id, forwarded(0).op_id);
  Answer(1, absl::OkStatus(), MutationOutcome::kApplied);
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kApplied);
}

// The owner may live although the connection broke. If it begins the mutation late, it undoes later writes of the
// client.
TEST(ForwardLost, P8OnlyWhatCouldUndoLaterWritesWaitsUntilTheOwnerWouldRefuseIt) {
  struct Case {
    bool has_context = false;
    ConflictPolicy conflict = ConflictPolicy::kSiblings;
    bool connected = true;
    bool waits = false;
  };
  for (const Case& c : {Case{.waits = true}, Case{.has_context = true},
                        Case{.has_context = true, .conflict = ConflictPolicy::kLastWriterWins, .waits = true},
                        Case{.connected = false}}) {
    Rig rig(5);
    ClusterState state = rig.ring->state();
    state.buckets[0].conflict = c.conflict;
    rig.coordinator->UpdateRing(std::make_shared<const Ring>(std::move(state)));
    rig.transport.connected = c.connected;
    ClientRequest request = Delete(rig.ForeignKey());
    if (c.has_context) request.context = rig.Seal({}, request.key);
    rig.Send(request);
    const MonotonicTime until = *std::get<ForwardRequest>(rig.transport.sent[0].request).request.valid_until;
    rig.transport.Answer(0, absl::UnavailableError("the connection broke"));
    EXPECT_EQ(rig.transport.sent.size(), c.waits ? 1u : 2u);
    if (!c.waits) continue;
    rig.loop.Pass(until - rig.clock.now - milliseconds(1));
    EXPECT_EQ(rig.transport.sent.size(), 1u);
    rig.loop.Pass(milliseconds(1));
    ASSERT_EQ(rig.transport.sent.size(), 2u);
    EXPECT_TRUE(std::get<ForwardRequest>(rig.transport.sent[1].request).request.retry);
  }
}

// A delete without a context whose first owner is late, and answers after the second one was asked.
class ForwardOvertaken : public Forward {
 protected:
  auto SendAndAnswerLate(absl::Status status, MutationOutcome outcome) {
    auto reply = rig_.Send(Delete(key_));
    rig_.loop.Pass(*forwarded(0).valid_until - rig_.clock.now);
    for (size_t i = 1; i < rig_.transport.sent.size(); ++i) {
      if (std::holds_alternative<ForwardRequest>(sent(i).request)) second_ = i;
    }
    Answer(0, std::move(status), outcome);
    return reply;
  }

  size_t second_ = 0;
};

TEST_F(ForwardOvertaken, P8TheReplyWaitsUntilTheNextOwnerWouldRefuseTheMutation) {
  const auto reply = SendAndAnswerLate(absl::OkStatus(), MutationOutcome::kApplied);
  ASSERT_GT(second_, 0u);
  const MonotonicTime until = *forwarded(second_).valid_until;
  rig_.transport.Answer(second_, absl::UnavailableError("the connection broke"));
  rig_.loop.Pass(until - rig_.clock.now - milliseconds(1));
  EXPECT_FALSE(reply->has_value());
  rig_.loop.Pass(milliseconds(1));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok());
  EXPECT_EQ(rig_.transport.Count<ForwardRequest>(), 2);
}

TEST_F(ForwardOvertaken, P8TheAnswerOfTheNextOwnerEndsTheWaitAndASuccessWins) {
  const auto reply = SendAndAnswerLate(absl::UnavailableError("1 of 2 copies"), MutationOutcome::kUnknown);
  ASSERT_GT(second_, 0u);
  EXPECT_FALSE(reply->has_value());
  Answer(second_, absl::OkStatus(), MutationOutcome::kApplied);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok());
}

TEST_F(Forward, P39AMutationThatWasNotSentIsNoRetry) {
  rig_.Send(Put("v", key_));
  rig_.transport.Answer(0, absl::ResourceExhaustedError("the queue to the peer is full"));
  ASSERT_EQ(rig_.transport.sent.size(), 2u);
  EXPECT_FALSE(forwarded(1).retry);
}

TEST_F(Forward, P13ARefusalAfterATryThatMayHaveRunIsUnknown) {
  auto reply = rig_.Send(Put("v", key_));
  rig_.transport.Answer(0, absl::UnavailableError("the connection broke"));
  Answer(1, absl::FailedPreconditionError("too many versions"), MutationOutcome::kNotApplied);
  ASSERT_TRUE(reply->has_value());
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kUnknown);
}

TEST_F(Forward, P13ARefusalAfterATryWithoutAConnectionIsNotApplied) {
  rig_.transport.connected = false;
  auto reply = rig_.Send(Put("v", key_));
  rig_.transport.Answer(0, absl::UnavailableError("no connection"));
  EXPECT_FALSE(forwarded(1).retry);
  Answer(1, absl::FailedPreconditionError("too many versions"), MutationOutcome::kNotApplied);
  ASSERT_TRUE(reply->has_value());
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kNotApplied);
}

TEST_F(Forward, P13ARefusalOfTheOnlyOwnerAskedIsNotApplied) {
  auto reply = rig_.Send(Put("v", key_));
  Answer(0, absl::FailedPreconditionError("too many versions"), MutationOutcome::kNotApplied);
  ASSERT_TRUE(reply->has_value());
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kNotApplied);
  EXPECT_EQ(rig_.transport.sent.size(), 1u);
}

TEST_F(Forward, AnOwnerThatIsShuttingDownIsPassedOver) {
  auto reply = rig_.Send(Put("v", key_));
  Answer(0, absl::UnavailableError("shutting down"), MutationOutcome::kNotApplied, /*needed=*/0);
  ASSERT_EQ(rig_.transport.sent.size(), 2u);
  EXPECT_FALSE(forwarded(1).retry) << "the first node answered that it had done nothing";
  Answer(1, absl::OkStatus(), MutationOutcome::kApplied);
  EXPECT_TRUE((*reply)->status.ok());
}

TEST_F(Forward, AFailedQuorumOfAnOwnerIsTheAnswer) {
  auto reply = rig_.Send(Put("v", key_));
  Answer(0, absl::UnavailableError("the quorum is out of reach"), MutationOutcome::kUnknown);
  ASSERT_TRUE(reply->has_value());
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kUnknown);
}

TEST_F(Forward, WhenNoOwnerCanBeReachedTheErrorNamesTheLast) {
  auto reply = rig_.Send(Get(key_));
  for (size_t i = 0; i < 3; ++i) rig_.transport.Answer(i, absl::UnavailableError("connection refused"));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*reply)->status));
  EXPECT_THAT(std::string((*reply)->status.message()), HasSubstr("connection refused"));
  EXPECT_EQ(rig_.transport.sent.size(), 3u);
}

TEST_F(Forward, ASilentOwnerIsJoinedByTheNextAndTheFirstAnswerWins) {
  auto reply = rig_.Send(Get(key_));
  rig_.loop.Pass(milliseconds(60));
  ASSERT_EQ(rig_.transport.sent.size(), 2u);
  Answer(0, absl::NotFoundError("late, but first"), MutationOutcome::kApplied);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsNotFound((*reply)->status));
  Answer(1, absl::OkStatus(), MutationOutcome::kApplied);
}

TEST_F(Forward, AfterTheFirstLateAnswerNoRequestWaitsForThatOwner) {
  rig_.Send(Get(key_));
  const MemberId silent = sent(0).to;
  rig_.loop.Pass(milliseconds(60));
  Answer(1, absl::NotFoundError("no value"), MutationOutcome::kApplied);
  for (int i = 0; i < 20; ++i) {
    const size_t before = rig_.transport.sent.size();
    auto reply = rig_.Send(Get(key_));
    for (size_t j = before; j < rig_.transport.sent.size(); ++j) {
      if (!std::holds_alternative<ForwardRequest>(sent(j).request)) continue;
      EXPECT_NE(sent(j).to, silent);
      Answer(j, absl::NotFoundError("no value"), MutationOutcome::kApplied);
    }
    EXPECT_TRUE(reply->has_value()) << "request " << i;
    rig_.loop.Pass(milliseconds(30));
  }
  EXPECT_EQ(rig_.tracer.events["PeerDisqualified"], 1) << "silent probes alone disqualify a replica";
}

// An owner may keep such a request while its peers are away. Its silence to a probe shows that it is away itself.
TEST_F(Forward, ASilentOwnerHoldsAPatientRequestUpOnceAndNotForLong) {
  ClientRequest get = Get(key_);
  get.patient = true;
  rig_.Send(get);
  const MemberId silent = sent(0).to;
  rig_.loop.Pass(milliseconds(60));
  EXPECT_EQ(rig_.transport.Count<ForwardRequest>(), 2);
  rig_.loop.Pass(milliseconds(30));
  rig_.Send(get);
  EXPECT_EQ(rig_.transport.Count<ForwardRequest>(), 3);
  EXPECT_EQ(rig_.transport.CountTo<ForwardRequest>(silent), 1);
}

TEST_F(Forward, P13WithoutAnyAnswerByTheDeadlineAMutationIsUnknown) {
  ClientRequest put = Put("v", key_);
  put.budget = std::chrono::seconds(1);
  auto reply = rig_.Send(put);
  rig_.loop.Pass(std::chrono::seconds(1));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsDeadlineExceeded((*reply)->status));
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kUnknown);
  EXPECT_EQ((*reply)->facts.needed, 2u) << "0 would say that no replica was asked";
}

// A cut without any owner of the key on this side: no node here can coordinate a strict request.
TEST_F(Forward, WhereAllOwnersAreOutOfReachItSaysSoOnceEachHadItsTime) {
  const auto owners = rig_.ring->Owners(PartitionOf(key_));
  rig_.HoldDead({owners[0].value(), owners[1].value(), owners[2].value()});
  auto get = rig_.Send(With(Get(key_), 2, QuorumMode::kStrict));
  auto put = rig_.Send(With(Put("v", key_), 2, QuorumMode::kStrict));
  rig_.loop.Pass(milliseconds(219));
  EXPECT_FALSE(get->has_value());
  EXPECT_EQ(rig_.transport.Count<ForwardRequest>(), 5) << "an owner believed dead is still asked";
  rig_.loop.Pass(milliseconds(21));
  ASSERT_TRUE(get->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*get)->status)) << (*get)->status;
  rig_.loop.Pass(milliseconds(500));
  ASSERT_TRUE(put->has_value()) << "long before the deadline";
  EXPECT_TRUE(absl::IsUnavailable((*put)->status)) << (*put)->status;
  EXPECT_EQ((*put)->outcome, MutationOutcome::kUnknown) << "P13: an owner may have it";
}

// Requests without a budget for a retry leave the late owner once a retry is free.
TEST_F(Forward, H48WhoHadNoBudgetForARetryIsNotLeftToItsDeadline) {
  std::vector<std::shared_ptr<std::optional<ClientReply>>> replies;
  replies.reserve(40);
  for (int i = 0; i < 40; ++i) replies.push_back(rig_.Send(Get(key_)));
  const MemberId silent = sent(0).to;
  for (int tick = 0; tick < 20; ++tick) {
    rig_.loop.Pass(milliseconds(30));
    rig_.Send(Get(key_));
    for (size_t i = 0; i < rig_.transport.sent.size(); ++i) {
      const bool forward = std::holds_alternative<ForwardRequest>(sent(i).request);
      if (forward && sent(i).done && sent(i).to != silent) Answer(i, absl::OkStatus(), MutationOutcome::kApplied);
    }
  }
  EXPECT_EQ(rig_.tracer.events["PeerDisqualified"], 1);
  for (const auto& reply : replies) EXPECT_TRUE(reply->has_value());
}

class ForwardOnABudget : public Forward {
 protected:
  ForwardOnABudget() : Forward({.retry_share = 0, .strikes_to_disqualify = 1000}) {}
};

TEST_F(ForwardOnABudget, H48RetriesStopWhenTheBudgetIsUsedUp) {
  int retries = 0;
  for (int i = 0; i < 50; ++i) {
    const size_t before = rig_.transport.sent.size();
    rig_.Send(Get(key_));
    for (size_t j = before; j < rig_.transport.sent.size(); ++j) {
      rig_.transport.Answer(j, absl::UnavailableError("connection refused"));
    }
    retries += static_cast<int>(rig_.transport.sent.size() - before) - 1;
  }
  EXPECT_EQ(retries, 20) << "only the burst: the share is 0";
}

}  // namespace forward_test
}  // namespace henge::coordinator_test
