// Mutations that are to be made only if the key has no version that their client has not seen.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/request_checks.h"
#include "core/model/versions/read_edge.h"
#include "replica/model/reap_books.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace conditional_test {

using testing::ElementsAre;

// Versions 1 and 2 of one store; the second one has replaced the first.
const Object kFirst = MakeObject({{.store = 2, .counter = 1, .value = "first"}});
const Object kSecond = MakeObject({{.store = 2, .counter = 2, .value = "second"}});
const Object kBeside = MakeObject({{.store = 3, .counter = 1, .value = "beside"}});

ClientRequest Conditional(const Rig& rig, const Object& seen, QuorumMode mode = QuorumMode::kStrict) {
  ClientRequest put = With(Put("new"), 2, mode);
  put.if_unchanged = true;
  put.context = rig.Seal({seen.vv(), seen.MaxHlc()});
  put.op_id = {11, 22};
  return put;
}

// Sends a strict write, and lets member 2 give the lease.
auto SendLeased(Rig& rig, ClientRequest request) {
  auto reply = rig.Send(std::move(request));
  for (const auto open : rig.transport.Open<LeaseRequest>(MemberId(2))) {
    rig.transport.Answer(open, PeerReply(LeaseReply{.granted = true}));
  }
  return reply;
}

TEST(Conditional, AStrictOneIsRefusedForAVersionThatOnlyAnotherOwnerHas) {
  Rig rig;
  rig.local.records["k"] = kFirst;
  auto reply = SendLeased(rig, Conditional(rig, kFirst));
  rig.AnswerRead(rig.ReadPeer(), Found(kSecond));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsAborted((*reply)->status)) << (*reply)->status;
  EXPECT_EQ((*reply)->outcome, MutationOutcome::kNotApplied);
  EXPECT_EQ(rig.local.mints, 0);
}

TEST(Conditional, ASloppyOneAsksNobodyBeforeItsMint) {
  Rig rig;
  rig.local.records["k"] = kFirst;
  auto reply = rig.Send(Conditional(rig, kFirst, QuorumMode::kSloppy));
  EXPECT_EQ(rig.transport.Count<ReadRequest>(), 0);
  rig.Ack(2);
  ASSERT_TRUE(reply->has_value());
  EXPECT_EQ((*reply)->siblings, 1u);
}

// The first attempt may have been applied and replaced, or not.
TEST(Conditional, P13ARefusedRetryIsInDoubtAndMayBeRedoneOnlyIfNothingWasReplacedSince) {
  Rig rig;
  ClientRequest retry = Conditional(rig, {});
  retry.retry = true;
  auto sure = SendLeased(rig, retry);
  rig.AnswerRead(rig.ReadPeer(), Found(kBeside));
  ASSERT_TRUE(sure->has_value());
  EXPECT_TRUE(absl::IsAborted((*sure)->status)) << (*sure)->status;
  EXPECT_EQ((*sure)->outcome, MutationOutcome::kUnknown);
  EXPECT_TRUE((*sure)->may_redo);
  auto in_doubt = SendLeased(rig, retry);
  rig.AnswerRead(rig.ReadPeer(), Found(kSecond));
  ASSERT_TRUE(in_doubt->has_value());
  EXPECT_TRUE(absl::IsAborted((*in_doubt)->status)) << (*in_doubt)->status;
  EXPECT_EQ((*in_doubt)->outcome, MutationOutcome::kUnknown);
  EXPECT_FALSE((*in_doubt)->may_redo);
  EXPECT_EQ((*in_doubt)->facts.needed, 2u) << "0 would say that no replica was asked";
}

// A round drops the entries of replaced versions, and erases deleted records: what is left doesn't tell of the first
// attempt.
TEST(Conditional, P40ARefusedRetryMayNotBeRedoneAfterARoundOfReaping) {
  ReapBooks books;
  books.eras.Set(PartitionOf("k"), {.known = Era(2), .proved = true, .era = Era(2), .floor = Era(2)});
  Rig rig;
  rig.coordinator->HeedReaping(&books);
  const auto may_redo = [&rig](Era read_in) {
    ClientRequest retry = Conditional(rig, {});
    retry.retry = true;
    retry.context = rig.Seal({.era = read_in});
    auto reply = SendLeased(rig, retry);
    rig.AnswerRead(rig.ReadPeer(), Found(kBeside));
    EXPECT_TRUE(reply->has_value() && absl::IsAborted((*reply)->status));
    return reply->has_value() && (*reply)->may_redo;
  };
  EXPECT_FALSE(may_redo(Era(1)));
  EXPECT_TRUE(may_redo(Era(2)));
}

TEST(Conditional, ARetryIsInDoubtIfAVersionComesBetweenTheLookAndTheMint) {
  Rig rig;
  rig.local.records["k"] = kFirst;
  rig.local.mint_error = ChangedError();
  ClientRequest retry = Conditional(rig, kFirst, QuorumMode::kSloppy);
  for (const bool again : {false, true}) {
    retry.retry = again;
    auto reply = rig.Send(retry);
    if (again) rig.AnswerRead(rig.ReadPeer(), Same());
    ASSERT_TRUE(reply->has_value());
    EXPECT_TRUE(absl::IsAborted((*reply)->status)) << (*reply)->status;
    EXPECT_EQ((*reply)->outcome, again ? MutationOutcome::kUnknown : MutationOutcome::kNotApplied);
  }
}

// Programs of release 0.1 can't read such a context.
TEST(Get, ItsContextHasTheEraOnceTheClusterWorksByRelease02) {
  ReapBooks books;
  books.eras.Set(PartitionOf("k"), {.known = Era(2), .proved = true, .era = Era(2), .floor = Era(2)});
  Rig rig;
  rig.coordinator->HeedReaping(&books);
  rig.local.records["k"] = kFirst;
  const auto era = [&rig] {
    auto reply = rig.Send(With(Get(), 1));
    EXPECT_TRUE(reply->has_value());
    return reply->has_value() ? rig.Open((*reply)->context).era : Era();
  };
  EXPECT_EQ(era(), Era());
  ClusterState state = rig.ring->state();
  state.level = ReleaseLevel(2);
  rig.coordinator->UpdateRing(std::make_shared<const Ring>(std::move(state)));
  EXPECT_EQ(era(), Era(2));
}

// Two clients had no answer. One of them has written "first", which "second" has replaced since.
TEST(Conditional, P8ARetryLearnsWhoseVersionWasReplaced) {
  Rig rig;
  ClientRequest retry = Conditional(rig, {});
  retry.retry = true;
  const OpId writer{33, 44};
  const Object first =
      MakeObject({{.store = 2, .counter = 1, .value = "first", .op_id = writer, .request_hash = RequestHash(retry)}});
  rig.local.records["k"] = first;
  SendLeased(rig, retry);
  rig.AnswerRead(rig.ReadPeer(), Same());
  auto other = SendLeased(rig, retry);
  rig.AnswerRead(rig.ReadPeer(), Found(kSecond));
  ASSERT_TRUE(other->has_value());
  EXPECT_TRUE(absl::IsAborted((*other)->status)) << (*other)->status;
  EXPECT_TRUE((*other)->may_redo);
  retry.op_id = writer;
  auto own = SendLeased(rig, retry);
  rig.AnswerRead(rig.ReadPeer(), Found(kSecond));
  rig.Ack(2);
  ASSERT_TRUE(own->has_value());
  EXPECT_TRUE((*own)->status.ok()) << (*own)->status;
  EXPECT_EQ((*own)->outcome, MutationOutcome::kApplied);
  ASSERT_EQ(rig.local.mints, 1);
  EXPECT_TRUE(rig.local.commands[0].again) << "the present value only gets the newest stamp (P43)";
}

// The answer gets lost, and a third client goes on with the other version alone.
TEST(Conditional, P8ARetryIsInDoubtIfItsVersionStoodBesideAnother) {
  Rig rig;
  rig.local.records["k"] = kFirst;
  ClientRequest put = Conditional(rig, kFirst);
  SendLeased(rig, put);
  rig.AnswerRead(rig.ReadPeer(), Same());
  rig.Ack(2);
  Object both = rig.local.records["k"];
  both.Merge(kSecond);
  // The read for another client's retry shows both versions to this node.
  rig.local.records["k"] = both;
  ClientRequest other = put;
  other.op_id = {33, 44};
  other.retry = true;
  SendLeased(rig, other);
  rig.AnswerRead(rig.ReadPeer(), Same());
  Minter third{.store = StoreId(3), .lifetime = Lifetime(300)};
  rig.local.records["k"] =
      MintVersion(both, std::nullopt, both.vv(), {.version = NewValue{"second and third"}}, 9, &third).object;
  put.retry = true;
  auto retry = SendLeased(rig, put);
  rig.AnswerRead(rig.ReadPeer(), Same());
  ASSERT_TRUE(retry->has_value());
  EXPECT_TRUE(absl::IsAborted((*retry)->status)) << (*retry)->status;
  EXPECT_EQ((*retry)->outcome, MutationOutcome::kUnknown);
}

TEST(Get, MarksWhatAnOperationWroteAndTellsWhenValuesExpire) {
  Rig rig;
  const OpId op{11, 22};
  rig.clock.wall = WallTime(std::chrono::milliseconds(1000));
  rig.local.records["k"] = MakeObject({{.store = 2, .counter = 1, .value = "older", .op_id = op},
                                       {.store = 3, .counter = 2, .value = "newer", .expires_at_ms = 5000}});
  ClientRequest get = With(Get("k"), 1);
  get.op_id = op;
  auto reply = rig.Send(get);
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("newer", "older"));
  EXPECT_EQ((*reply)->own, 2u);
  EXPECT_THAT((*reply)->expires_at_ms, ElementsAre(5000, 0));
  get.op_id = {11, 23};
  EXPECT_EQ((*rig.Send(get))->own, 0u);
}

}  // namespace conditional_test
}  // namespace henge::coordinator_test
