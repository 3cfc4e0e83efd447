// Requests whose quorum is out of reach: which of them ask again, and which fail early.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/model/ring/slot.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace persist_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;

const Object kValue = MakeObject({{.store = 2, .counter = 1, .value = "v"}});
const absl::Status kRefused = absl::UnavailableError("connection refused");
const absl::Status kRecovering = absl::FailedPreconditionError("recovering");

class Persist : public testing::Test {
 protected:
  explicit Persist(CoordinatorOptions options = {}) : rig_(3, options) { rig_.local.records["k"] = kValue; }

  ClientRequest Patient(ClientRequest request) {
    request.patient = true;
    return request;
  }
  void Refuse(uint32_t peer, const absl::Status& why = kRefused) {
    for (size_t open : rig_.transport.Open<ReadRequest>(MemberId(peer))) rig_.transport.Answer(open, why);
  }

  void Answer(uint32_t peer, const ReadReply& reply) {
    for (size_t open : rig_.transport.Open<ReadRequest>(MemberId(peer))) rig_.transport.Answer(open, reply);
  }

  Rig rig_;
};

TEST_F(Persist, AReadOfAllAsksTheMissingReplicaAgainUntilItAnswers) {
  auto reply = rig_.Send(With(Get(), 3));
  Answer(2, Same());
  for (int i = 0; i < 200; ++i) {
    Refuse(3);
    ASSERT_FALSE(reply->has_value()) << "after " << i << " pauses: " << (*reply)->status;
    rig_.loop.Pass(milliseconds(10));
  }
  const int asked = rig_.transport.CountTo<ReadRequest>(MemberId(3));
  EXPECT_GT(asked, 10) << "at least every 200 ms";
  EXPECT_LT(asked, 40) << "less and less often";
  rig_.loop.Pass(milliseconds(200));
  Answer(3, Same());
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
  EXPECT_EQ((*reply)->facts.answered, 3u);
}

TEST_F(Persist, AtItsDeadlineItSaysWhatWasMissing) {
  ClientRequest get = With(Get(), 3);
  get.budget = milliseconds(300);
  auto reply = rig_.Send(get);
  Answer(2, Same());
  Refuse(3);
  rig_.loop.Pass(milliseconds(299));
  EXPECT_FALSE(reply->has_value());
  rig_.loop.Pass(milliseconds(1));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsDeadlineExceeded((*reply)->status)) << (*reply)->status;
  EXPECT_THAT(std::string((*reply)->status.message()), HasSubstr("connection refused"));
}

// This node may be the one that is cut off.
TEST_F(Persist, WithoutMostOwnersOnlyAPatientRequestAsksAgain) {
  auto early = rig_.Send(Get());
  for (uint32_t peer : {2, 3, 2}) Refuse(peer);
  ASSERT_TRUE(early->has_value()) << "another node may do better, and the client can ask it";
  EXPECT_TRUE(absl::IsUnavailable((*early)->status));
  auto patient = rig_.Send(Patient(Get()));
  for (uint32_t peer : {2, 3, 2}) Refuse(peer);
  EXPECT_FALSE(patient->has_value());
  rig_.loop.Pass(milliseconds(15));
  Answer(3, Same());
  ASSERT_TRUE(patient->has_value());
  EXPECT_TRUE((*patient)->status.ok()) << (*patient)->status;
}

TEST_F(Persist, ALostMessageIsSentAgain) {
  auto reply = rig_.Send(With(Get(), 3));
  Answer(2, Same());
  rig_.loop.Pass(milliseconds(400));
  EXPECT_GE(rig_.transport.CountTo<ReadRequest>(MemberId(3)), 2);
  Answer(3, Same());
  EXPECT_TRUE(reply->has_value());
}

TEST_F(Persist, P15WhereAllAreRecoveringTheReadWaitsUntilTheyAreWhole) {
  rig_.local.read_error = kRecovering;
  auto reply = rig_.Send(Get());
  for (uint32_t peer : {2, 3, 2}) Refuse(peer, kRecovering);
  EXPECT_FALSE(reply->has_value());
  rig_.local.read_error = absl::OkStatus();
  rig_.loop.Pass(milliseconds(15));
  Answer(2, Found(kValue));
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("v"));
}

TEST_F(Persist, AfterAStartTheConnectionsAreOnTheirWay) {
  rig_.clock.now -= milliseconds(500);
  auto get = rig_.Send(Get());
  for (uint32_t peer : {2, 3, 2}) Refuse(peer);
  auto put = rig_.Send(Put("w"));
  rig_.AnswerMerge(2, kRefused);
  rig_.AnswerMerge(3, kRefused);
  EXPECT_FALSE(get->has_value());
  EXPECT_FALSE(put->has_value());
  rig_.loop.Pass(milliseconds(15));
  Answer(2, Same());
  rig_.Ack(2);
  ASSERT_TRUE(get->has_value() && put->has_value());
  EXPECT_TRUE((*get)->status.ok()) << (*get)->status;
  EXPECT_TRUE((*put)->status.ok()) << (*put)->status;
}

TEST_F(Persist, AReplicaThatOthersReachIsLeftToThem) {
  std::shared_ptr<std::optional<ClientReply>> reply;
  // Gossip holds the silent replica alive.
  int waited_ms = 0;
  for (; waited_ms < 10'000; waited_ms += 20) {
    if (reply == nullptr || reply->has_value()) {
      if (reply != nullptr && absl::IsUnavailable((*reply)->status)) break;
      reply = rig_.Send(With(Get(), 3));
    }
    Answer(2, Same());
    rig_.loop.Pass(milliseconds(20));
  }
  EXPECT_GE(waited_ms, 2900) << "a replica that stopped is suspected before that";
  EXPECT_LE(waited_ms, 3700);
}

TEST_F(Persist, AWriteToAllAsksAgainAndCountsTheOutcomeOnce) {
  auto reply = rig_.Send(With(Put("w"), 3));
  rig_.Ack(2);
  rig_.AnswerMerge(3, kRefused);
  EXPECT_FALSE(reply->has_value());
  rig_.loop.Pass(milliseconds(15));
  rig_.Ack(3);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
  EXPECT_EQ((*reply)->facts.durable, 3u);
  EXPECT_EQ(rig_.local.mints, 1);
}

TEST_F(Persist, P22AWriteThatMeetsARoundOfReapingIsSentAnewWhileThisNodeRecovers) {
  auto reply = rig_.Send(Put("w"));
  for (uint32_t peer : {2, 3}) rig_.AnswerMerge(peer, absl::OutOfRangeError("stale era"));
  ASSERT_FALSE(reply->has_value()) << (*reply)->status;
  rig_.local.recovering = true;
  rig_.local.era = Era(2);
  rig_.loop.Pass(milliseconds(15));
  EXPECT_EQ(std::get<MergeRequest>(rig_.transport.sent.back().request).era, Era(2));
  rig_.Ack(2);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
}

// A commit that failed is never repeated (P6), so W copies can't come together any more.
TEST_F(Persist, AWriteDoesNotWaitForItsOwnFailedCommit) {
  rig_.local.commit_error = absl::ResourceExhaustedError("no space left");
  auto reply = rig_.Send(Patient(With(Put("w"), 3)));
  rig_.Ack(2);
  rig_.Ack(3);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*reply)->status)) << (*reply)->status;
}

TEST_F(Persist, P14ThisNodeTakesWhatAStrictReadSpreadsOnceItCan) {
  rig_.local.records.clear();
  rig_.local.merge_refusal = absl::FailedPreconditionError("catching up");
  auto reply = rig_.Send(Patient(With(Get(), 2, QuorumMode::kStrict)));
  const uint32_t asked = rig_.transport.Open<ReadRequest>(MemberId(2)).empty() ? 3 : 2;
  Answer(asked, Found(kValue));
  rig_.AnswerMerge(5 - asked, kRefused);
  EXPECT_FALSE(reply->has_value());
  rig_.local.merge_refusal = absl::OkStatus();
  rig_.loop.Pass(milliseconds(15));
  ASSERT_TRUE(reply->has_value()) << "this node and the one that answered hold it";
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
}

TEST_F(Persist, WhatNoTimeHelpsIsRefusedAtOnce) {
  auto reply = rig_.Send(Patient(With(Get(), 3)));
  rig_.AnswerRead(2, absl::InvalidArgumentError("there is no partition 7"));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*reply)->status)) << (*reply)->status;
}

class PersistWithinBounds : public Persist {
 protected:
  PersistWithinBounds() : Persist({.persisting_max = 2}) {}
};

TEST_F(PersistWithinBounds, H48ThoseBeyondTheBoundFailEarly) {
  std::vector<std::shared_ptr<std::optional<ClientReply>>> replies;
  for (int i = 0; i < 5; ++i) replies.push_back(rig_.Send(Patient(With(Get(), 3))));
  Answer(2, Same());
  Refuse(3);
  int waiting = 0;
  for (const auto& reply : replies) waiting += reply->has_value() ? 0 : 1;
  EXPECT_EQ(waiting, 2);
  rig_.loop.Pass(seconds(5));
  auto next = rig_.Send(Patient(With(Get(), 3)));
  Answer(2, Same());
  Refuse(3);
  EXPECT_FALSE(next->has_value()) << "those that ended have made room";
}

TEST_F(Persist, LargeWritesFillTheRoomSooner) {
  const std::string value(kValueBytesMax, 'v');
  int waiting = 0;
  std::vector<std::shared_ptr<std::optional<ClientReply>>> replies;
  for (int i = 0; i < 18; ++i) {
    replies.push_back(rig_.Send(With(Put(value, "k" + std::to_string(i)), 3)));
    rig_.Ack(2);
    rig_.AnswerMerge(3, kRefused);
    waiting += replies.back()->has_value() ? 0 : 1;
  }
  EXPECT_EQ(waiting, 15) << "16 MiB hold that many records with a value of 1 MiB";
}

TEST(PersistElsewhere, APatientRequestThatReachesNoOwnerBeginsAnew) {
  Rig rig(5);
  const std::string key = rig.ForeignKey();
  ClientRequest put = Put("v", key);
  put.patient = true;
  auto reply = rig.Send(put);
  for (int i = 0; i < 9; ++i) {
    const auto count = rig.transport.sent.size();
    for (size_t j = 0; j < count; ++j) {
      if (rig.transport.sent[j].done) rig.transport.Answer(j, kRefused);
    }
    if (i % 3 == 2) rig.loop.Pass(milliseconds(50));
  }
  ASSERT_FALSE(reply->has_value()) << (*reply)->status;
  rig.loop.Pass(milliseconds(200));
  for (size_t j = 0; j < rig.transport.sent.size(); ++j) {
    const auto* forward = std::get_if<ForwardRequest>(&rig.transport.sent[j].request);
    if (forward == nullptr || !rig.transport.sent[j].done) continue;
    EXPECT_TRUE(forward->request.retry) << "P8: an owner may have run it";
    EXPECT_TRUE(forward->request.patient);
    ClientReply applied;
    applied.facts.needed = 2;
    rig.transport.Answer(j, ForwardReply{applied});
    break;
  }
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
}

}  // namespace persist_test
}  // namespace henge::coordinator_test
