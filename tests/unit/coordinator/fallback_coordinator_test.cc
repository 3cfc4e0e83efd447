// A coordinator that is no owner of the key (P8, P12, P14, P17): member 1 acts as a fallback.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "coordinator/request_checks.h"
#include "core/model/ring/slot.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace fallback_coordinator_test {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::HasSubstr;

class AsFallback : public testing::Test {
 protected:
  AsFallback() : rig_(5, {}, Rig::Hints::kHere) {
    // A key whose first fallback is this node.
    for (int i = 0; key_.empty(); ++i) {
      std::string key = absl::StrCat("k", i);
      const auto fallbacks = rig_.ring->Fallbacks(PartitionOf(key));
      if (fallbacks[0] != MemberId(1)) continue;
      other_ = fallbacks[1].value();
      key_ = std::move(key);
    }
    for (MemberId owner : rig_.ring->Owners(PartitionOf(key_))) owners_.push_back(owner.value());
  }

  void HoldOwnersDead() { rig_.HoldDead({owners_[0], owners_[1], owners_[2]}); }
  Object Hinted() {
    Object merged;
    for (const auto& [target, object] : rig_.hints.hints[key_]) merged.Merge(object);
    return merged;
  }

  Rig rig_;
  std::string key_;
  std::vector<uint32_t> owners_;
  uint32_t other_ = 0;  // the second fallback
};

TEST_F(AsFallback, P12MintsAsAHintForAMissingOwnerAndSendsTheRecordToTheOthers) {
  rig_.HoldDead({owners_[1]});
  auto reply = rig_.Send(Put("v", key_), Via::kAsFallback);
  ASSERT_EQ(rig_.hints.targets.size(), 1u);
  EXPECT_EQ(rig_.hints.targets[0], MemberId(owners_[1])) << "the target is the missing owner";
  EXPECT_EQ(rig_.local.mints, 0) << "a fallback never writes a record to the data store";
  EXPECT_EQ(rig_.transport.CountTo<MergeRequest>(MemberId(owners_[0])), 1);
  EXPECT_EQ(rig_.transport.CountTo<MergeRequest>(MemberId(owners_[1])), 0);
  EXPECT_EQ(rig_.transport.CountTo<MergeRequest>(MemberId(owners_[2])), 1);
  EXPECT_EQ(rig_.transport.Count<HintRequest>(), 0) << "this node stands in for the only missing owner";
  EXPECT_FALSE(reply->has_value());
  rig_.Ack(owners_[0]);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
  EXPECT_EQ((*reply)->facts.primaries, 1u);
  EXPECT_EQ((*reply)->facts.fallbacks, 1u);
  EXPECT_EQ((*reply)->facts.durable, 2u);
  EXPECT_EQ((*reply)->facts.coordinator, MemberId(1));
  EXPECT_EQ(rig_.coordinator->figures().as_fallback, 1u);
}

// Two clients write a key through this node, and the owner gets the later record first.
TEST_F(AsFallback, P7ALaterMintThatOvertookIsNoAmnesia) {
  rig_.HoldDead({owners_[1]});
  rig_.hints.has_minted = true;
  rig_.local.amnesia = true;  // it has no record of the key
  auto reply = rig_.Send(Put("v", key_), Via::kAsFallback);
  rig_.AnswerMerge(owners_[0], MergeReply{.minter_counter = 2});
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
  EXPECT_EQ(rig_.hints.commands.size(), 1u) << "minted once";
  EXPECT_EQ(rig_.coordinator->figures().amnesia_events, 0u);
}

TEST_F(AsFallback, WithoutAnyOwnerTwoFallbacksAreW) {
  HoldOwnersDead();
  auto reply = rig_.Send(Put("v", key_));
  EXPECT_EQ(rig_.transport.Count<ForwardRequest>(), 0) << "the request does not wait for owners believed dead";
  ASSERT_EQ(rig_.transport.CountTo<HintRequest>(MemberId(other_)), 1);
  const auto& hint = std::get<HintRequest>(rig_.transport.sent[0].request);
  EXPECT_NE(hint.target, rig_.hints.targets[0]) << "each fallback stands in for another owner";
  rig_.AckHint(other_);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
  EXPECT_EQ((*reply)->facts.fallbacks, 2u);
  EXPECT_EQ((*reply)->facts.primaries, 0u);
}

TEST_F(AsFallback, WhenNoOwnerAnswersTheFirstLiveFallbackIsAsked) {
  rig_.HoldDead({1});  // a node ignores what gossip says about itself
  auto reply = rig_.Send(Put("v", key_));
  for (size_t i = 0; i < 3; ++i) rig_.transport.Answer(i, absl::UnavailableError("connection refused"));
  EXPECT_EQ(rig_.hints.commands.size(), 0u) << "an owner may have run it, so its op_id is looked up first (P8)";
  EXPECT_GT(rig_.transport.Count<ReadRequest>(), 0);
}

TEST_F(AsFallback, P39OfOwnersThatAreAllDisqualifiedOneIsAskedBeforeAFallbackTakesTheRequest) {
  for (uint32_t owner : owners_) rig_.coordinator->HearVerdict(MemberId(owner), /*disqualified=*/true);
  auto reply = rig_.Send(Get(key_));
  ASSERT_EQ(rig_.transport.Count<ForwardRequest>(), 1);
  rig_.loop.Pass(milliseconds(60));
  EXPECT_EQ(rig_.transport.Count<ForwardRequest>(), 1) << "the request does not wait for each of the others in turn";
  EXPECT_EQ(rig_.coordinator->figures().as_fallback, 1u);
}

TEST_F(AsFallback, ALateOwnersAnswerIsNoAnswerOnceThisNodeCoordinates) {
  for (uint32_t owner : owners_) rig_.coordinator->HearVerdict(MemberId(owner), /*disqualified=*/true);
  auto reply = rig_.Send(Put("v", key_));
  rig_.loop.Pass(milliseconds(300));
  ASSERT_EQ(rig_.coordinator->figures().as_fallback, 1u);
  ClientReply late{.status = absl::FailedPreconditionError("too many versions"),
                   .outcome = MutationOutcome::kNotApplied};
  late.facts.needed = 2;
  for (size_t i = 0; i < rig_.transport.sent.size(); ++i) {
    const bool forward = std::holds_alternative<ForwardRequest>(rig_.transport.sent[i].request);
    if (forward && rig_.transport.sent[i].done) rig_.transport.Answer(i, ForwardReply{late});
  }
  EXPECT_FALSE(reply->has_value());
  rig_.AnswerRead(other_, Absent());
  ASSERT_EQ(rig_.hints.commands.size(), 1u) << "the op_id was looked up first (P8)";
  rig_.loop.Pass(milliseconds(20));
  rig_.AckHint(other_);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
}

TEST_F(AsFallback, P8ARetryWithNoOwnerInReachAsksTheHintsAndMints) {
  HoldOwnersDead();
  ClientRequest put = Put("v", key_);
  put.op_id = {1, 2};
  put.retry = true;
  auto reply = rig_.Send(put);
  ASSERT_EQ(rig_.transport.CountTo<ReadRequest>(MemberId(other_)), 1);
  rig_.AnswerRead(other_, Absent());
  ASSERT_EQ(rig_.hints.commands.size(), 1u);
  rig_.AckHint(other_);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
}

TEST_F(AsFallback, P8ARetryThatAHintHoldsIsNotMintedAgain) {
  HoldOwnersDead();
  ClientRequest put = Put("v", key_);
  put.op_id = {1, 2};
  auto first = rig_.Send(put);
  const Object written = Hinted();
  rig_.AckHint(other_);
  put.retry = true;
  auto retry = rig_.Send(put);
  rig_.AnswerRead(other_, Found(written));
  EXPECT_EQ(rig_.hints.commands.size(), 1u);
  ASSERT_FALSE(retry->has_value()) << "this node's hint alone is not W";
  rig_.AckHint(other_);
  ASSERT_TRUE(retry->has_value());
  EXPECT_TRUE((*retry)->status.ok()) << (*retry)->status;
  EXPECT_EQ((*retry)->facts.fallbacks, 2u);
  EXPECT_EQ(Hinted(), written);
}

TEST_F(AsFallback, P38ADeleteWithoutAContextNeedsWhatAClientWouldRead) {
  HoldOwnersDead();
  auto reply = rig_.Send(Delete(key_));
  for (uint32_t owner : owners_) {
    if (!rig_.transport.Open<ReadRequest>(MemberId(owner)).empty()) {
      rig_.AnswerRead(owner, absl::UnavailableError("connection refused"));
    }
  }
  rig_.AnswerRead(other_, Absent());
  EXPECT_TRUE(rig_.hints.commands.empty());
  // The first fallback did nothing, but the other one may reach more nodes.
  ASSERT_EQ(rig_.transport.CountTo<ForwardRequest>(MemberId(other_)), 1);
  ClientReply refused{.status = absl::UnavailableError("the read before the write failed"),
                      .outcome = MutationOutcome::kNotApplied};
  rig_.transport.Answer(rig_.transport.sent.size() - 1, ForwardReply{refused});
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*reply)->status));
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kNotApplied);
}

TEST_F(AsFallback, ADeleteWithAContextIsATombstoneInTheHints) {
  HoldOwnersDead();
  rig_.Send(Put("v", key_));
  rig_.AckHint(other_);
  ClientRequest request = Delete(key_);
  Context seen;
  seen.vv = Hinted().vv();
  request.context = rig_.Seal(seen, key_);
  auto reply = rig_.Send(request);
  rig_.AckHint(other_);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
  EXPECT_FALSE(Hinted().HasLiveValue(0));
}

TEST_F(AsFallback, P12AReadMergesTheHintsHereWithAnOwner) {
  rig_.hints.hints[key_][MemberId(owners_[0])] = MakeObject({{.store = 2, .counter = 1, .value = "a"}});
  rig_.hints.hints[key_][MemberId(owners_[1])] = MakeObject({{.store = 3, .counter = 1, .value = "b"}});
  auto reply = rig_.Send(Get(key_), Via::kAsFallback);
  EXPECT_FALSE(reply->has_value());
  const uint32_t owner = rig_.ReadPeer();
  rig_.AnswerRead(owner, Absent());
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("a", "b"));
  EXPECT_EQ((*reply)->facts.fallbacks, 1u);
  EXPECT_EQ(rig_.transport.CountTo<MergeRequest>(MemberId(owner)), 1) << "the outdated owner is repaired";
  EXPECT_EQ(rig_.local.merges, 0);
}

TEST_F(AsFallback, OnlyAFewRoundsAskPeersForRecordsOfUnknownSize) {
  rig_.hints.hangs = true;
  for (int i = 0; i < 100; ++i) rig_.Send(Get(key_), Via::kAsFallback);
  EXPECT_EQ(rig_.transport.Count<ReadRequest>(), 64);
  rig_.loop.Pass(std::chrono::seconds(5));
}

TEST_F(AsFallback, P14AnOwnerIsAskedThoughTheHintHereWouldBeR) {
  rig_.hints.hints[key_][MemberId(owners_[0])] = MakeObject({{.store = 2, .counter = 1, .value = "a"}});
  auto reply = rig_.Send(With(Get(key_), 1), Via::kAsFallback);
  const uint32_t owner = rig_.ReadPeer();
  ASSERT_NE(owner, 0u);
  rig_.AnswerRead(owner, Absent());
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("a"));
}

TEST_F(AsFallback, P14WithoutAnOwnerAReadIsUnavailableNeverNotFound) {
  HoldOwnersDead();
  auto reply = rig_.Send(Get(key_));
  for (uint32_t owner : owners_) rig_.AnswerRead(owner, absl::UnavailableError("connection refused"));
  rig_.AnswerRead(other_, Absent());
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*reply)->status)) << (*reply)->status;
  EXPECT_TRUE((*reply)->facts.without_owner) << "a read before a put goes on without it";
  EXPECT_THAT(std::string((*reply)->status.message()), HasSubstr("no stand-in holds a value"));
}

TEST_F(AsFallback, P14WithoutAnOwnerWhatStandInsHoldIsReturnedAndMarked) {
  HoldOwnersDead();
  rig_.hints.hints[key_][MemberId(owners_[0])] = MakeObject({{.store = 2, .counter = 1, .value = "here"}});
  for (const uint32_t quorum : {1u, 2u, 3u}) {
    auto reply = rig_.Send(With(Get(key_), quorum));
    for (uint32_t owner : owners_) rig_.AnswerRead(owner, absl::UnavailableError("connection refused"));
    rig_.AnswerRead(other_, Found(MakeObject({{.store = 3, .counter = 1, .value = "there"}})));
    ASSERT_TRUE(reply->has_value()) << "quorum " << quorum;
    EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
    EXPECT_THAT((*reply)->values, ElementsAre("here", "there"));
    EXPECT_TRUE((*reply)->facts.without_owner);
    EXPECT_EQ((*reply)->facts.fallbacks, 2u);
  }
}

// The owners may hold a newer value, which keeps its expiry.
TEST_F(AsFallback, P41ATouchOfWhatStandInsHoldIsMarked) {
  HoldOwnersDead();
  ClientRequest touch = Get(key_);
  touch.op = ClientOp::kTouch;
  touch.ttl_ms = 60'000;
  for (const bool deleted : {false, true}) {
    rig_.hints.hints[key_][MemberId(owners_[0])] =
        MakeObject({{.store = 2, .counter = 1, .value = deleted ? "" : "v", .tombstone = deleted}});
    auto reply = rig_.Send(With(touch, 1), Via::kAsFallback);
    for (uint32_t owner : owners_) rig_.AnswerRead(owner, absl::UnavailableError("connection refused"));
    rig_.AnswerRead(other_, Absent());
    ASSERT_TRUE(reply->has_value());
    EXPECT_EQ((*reply)->status.ok(), !deleted) << (*reply)->status;
    EXPECT_EQ((*reply)->facts.without_owner, !deleted);
    EXPECT_EQ(absl::StrContains((*reply)->status.message(), "no owner answers"), deleted) << (*reply)->status;
  }
}

// Its owner is silent, and nobody knows why yet: the read neither waits to its deadline nor fails.
TEST_F(AsFallback, P14ASilentOwnerHasItsUsualTimeBeforeStandInsAnswerForIt) {
  rig_.hints.hints[key_][MemberId(owners_[0])] = MakeObject({{.store = 2, .counter = 1, .value = "v"}});
  auto reply = rig_.Send(With(Get(key_), 1), Via::kAsFallback);
  rig_.loop.Pass(milliseconds(90));
  EXPECT_FALSE(reply->has_value());
  for (size_t open : rig_.transport.Open<ReadRequest>(MemberId(other_))) rig_.transport.Answer(open, Absent());
  rig_.loop.Pass(milliseconds(250));
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("v"));
  EXPECT_TRUE((*reply)->facts.without_owner);
}

TEST_F(AsFallback, P14AnOwnerThatIsRecoveringIsThereAndWaitedFor) {
  rig_.hints.hints[key_][MemberId(owners_[0])] = MakeObject({{.store = 2, .counter = 1, .value = "hint"}});
  auto reply = rig_.Send(With(Get(key_), 1), Via::kAsFallback);
  for (uint32_t owner : owners_) {
    for (size_t open : rig_.transport.Open<ReadRequest>(MemberId(owner))) {
      rig_.transport.Answer(open, absl::FailedPreconditionError("recovering"));
    }
  }
  for (size_t open : rig_.transport.Open<ReadRequest>(MemberId(other_))) rig_.transport.Answer(open, Absent());
  EXPECT_FALSE(reply->has_value());
  rig_.loop.Pass(milliseconds(20));
  rig_.AnswerRead(owners_[1], Found(MakeObject({{.store = 3, .counter = 1, .value = "owner"}})));
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("hint", "owner"));
  EXPECT_FALSE((*reply)->facts.without_owner);
}

TEST_F(AsFallback, P17AFullFallbackHandsOnToTheNextAndAtLastItIsUnavailable) {
  HoldOwnersDead();
  rig_.hints.full = true;
  auto reply = rig_.Send(Put("v", key_));
  ASSERT_EQ(rig_.transport.CountTo<ForwardRequest>(MemberId(other_)), 1);
  const auto& forward = std::get<ForwardRequest>(rig_.transport.sent.back().request);
  EXPECT_TRUE(forward.as_fallback);
  ClientReply full{.status = absl::ResourceExhaustedError("no room for a hint"),
                   .outcome = MutationOutcome::kNotApplied};
  full.facts.needed = 2;
  rig_.transport.Answer(rig_.transport.sent.size() - 1, ForwardReply{full});
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*reply)->status)) << (*reply)->status;
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kNotApplied);
  EXPECT_THAT(std::string((*reply)->status.message()), HasSubstr("no room for a hint"));
}

TEST_F(AsFallback, StrictNeedsAnOwner) {
  HoldOwnersDead();
  auto refused = rig_.Send(With(Put("v", key_), 2, QuorumMode::kStrict), Via::kAsFallback);
  ASSERT_TRUE(refused->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*refused)->status));
  EXPECT_EQ((*refused)->outcome, MutationOutcome::kNotApplied);
  rig_.Send(With(Put("v", key_), 2, QuorumMode::kStrict));
  EXPECT_EQ(rig_.transport.Count<ForwardRequest>(), 1) << "an owner is asked, even if it is believed dead";
  EXPECT_TRUE(rig_.hints.commands.empty());
}

TEST_F(AsFallback, SilentOwnersAreJoinedByTheOtherFallback) {
  auto reply = rig_.Send(Put("v", key_), Via::kAsFallback);
  EXPECT_EQ(rig_.transport.Count<MergeRequest>(), 3);
  rig_.loop.Pass(milliseconds(20));
  ASSERT_EQ(rig_.transport.CountTo<HintRequest>(MemberId(other_)), 1);
  rig_.AckHint(other_);
  ASSERT_TRUE(reply->has_value());
  EXPECT_EQ((*reply)->facts.fallbacks, 2u);
}

// The owner for which this node keeps the hint may be alive all the same, so it is asked like any other node (P39).
TEST_F(AsFallback, WhereWIsMissingTheOwnerWhoseHintIsHereIsAskedAtLast) {
  rig_.HoldDead({owners_[0], owners_[1], owners_[2], other_});
  auto reply = rig_.Send(Put("v", key_));
  rig_.loop.Pass(milliseconds(20));
  for (uint32_t owner : owners_) EXPECT_EQ(rig_.transport.CountTo<MergeRequest>(MemberId(owner)), 1);
  ASSERT_EQ(rig_.hints.targets.size(), 1u);
  rig_.Ack(rig_.hints.targets[0].value());
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
  EXPECT_EQ((*reply)->facts.primaries, 1u);
  EXPECT_EQ((*reply)->facts.fallbacks, 1u);
}

TEST_F(AsFallback, WhereWCantBeReachedItSaysSoLongBeforeTheDeadline) {
  rig_.HoldDead({owners_[0], owners_[1], owners_[2], other_});
  auto reply = rig_.Send(Put("v", key_));
  rig_.loop.Pass(milliseconds(300));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*reply)->status)) << (*reply)->status;
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kUnknown) << "P13: the hint here is minted";
  EXPECT_EQ((*reply)->facts.durable, 1u);
  EXPECT_FALSE(rig_.loop.has_timers());
}

TEST_F(AsFallback, WhereEveryConnectionIsRefusedItSaysSoAtOnce) {
  rig_.HoldDead({owners_[0], owners_[1], owners_[2], other_});
  auto reply = rig_.Send(Put("v", key_));
  for (size_t i = 0; i < rig_.transport.sent.size(); ++i) {
    if (rig_.transport.sent[i].done) rig_.transport.Answer(i, absl::UnavailableError("no connection"));
  }
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*reply)->status)) << (*reply)->status;
}

TEST_F(AsFallback, P12EveryMintOpensAnEpochOfItsOwn) {
  HoldOwnersDead();
  for (int i = 0; i < 2; ++i) {
    rig_.Send(Put("v", key_));
    rig_.AckHint(other_);
  }
  const Object hinted = Hinted();
  std::set<uint64_t> epochs;
  for (const auto& entry : hinted.vv().entries()) epochs.insert(entry.actor.epoch);
  EXPECT_EQ(epochs.size(), 2u);
}

TEST(WithoutHints, AFallbackRefusesAndOwnersHeldDeadAreAskedAllTheSame) {
  Rig rig(5);
  const std::string key = rig.ForeignKey();
  auto refused = rig.Send(Put("v", key), Via::kAsFallback);
  ASSERT_TRUE(refused->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*refused)->status));
  EXPECT_FALSE((*refused)->facts.fallback_available);
  rig.HoldDead({2, 3, 4, 5});
  rig.Send(Put("v", key));
  EXPECT_EQ(rig.transport.Count<ForwardRequest>(), 1);
}

}  // namespace fallback_coordinator_test
}  // namespace henge::coordinator_test
