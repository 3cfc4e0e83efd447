#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace get_test {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::HasSubstr;

std::string Text(const ClientReply& reply) { return std::string(reply.status.message()); }

// Version 1 of the object, and version 2, which replaces it.
const Object kOld = MakeObject({{.store = 2, .counter = 1, .value = "old"}});
const Object kNew = [] {
  Object object = MakeObject({{.store = 2, .counter = 2, .value = "new"}});
  return object;
}();

TEST(Get, AsksOneOtherOwnerWithTheDigestOfTheLocalRecord) {
  Rig rig;
  rig.local.records["k"] = kNew;
  auto reply = rig.Send(Get());
  ASSERT_EQ(rig.transport.sent.size(), 1u) << "R - 1 owners, not all";
  const auto& request = std::get<ReadRequest>(rig.transport.sent[0].request);
  EXPECT_EQ(request.known_digest, ObjectDigest(kNew.Encode()));
  EXPECT_EQ(request.epoch, rig.ring->Epoch(request.key.partition));
  EXPECT_FALSE(reply->has_value()) << "one answer is no quorum";

  rig.AnswerRead(rig.ReadPeer(), Same());
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
  EXPECT_EQ((*reply)->siblings, 1u);
  EXPECT_EQ((*reply)->facts.needed, 2u);
  EXPECT_EQ((*reply)->facts.answered, 2u);
  EXPECT_EQ((*reply)->facts.stale, 0u);
  EXPECT_EQ((*reply)->facts.coordinator, MemberId(1));
  EXPECT_EQ((*reply)->facts.state_version, rig.ring->version());
  EXPECT_TRUE(rig.Open((*reply)->context).vv.Covers(MakeDot(2, 2)));
  EXPECT_EQ(rig.transport.sent.size(), 1u) << "no replica was behind, so none is repaired";
  EXPECT_EQ(rig.local.merges, 0);
  EXPECT_FALSE(rig.loop.has_timers()) << "the request's timer ended with it";
}

TEST(Get, AllReadsOfANodeBeginWithTheSameOwnerSoThatTheyShareFrames) {
  Rig rig;
  for (int i = 0; i < 20; ++i) {
    rig.Send(Get("k" + std::to_string(i)));
    EXPECT_EQ(rig.ReadPeer(), 2u) << "the next one by id";
    rig.AnswerRead(rig.ReadPeer(), Absent());
  }
}

// Clients may ask some owners of a partition more often than others. The load of their peers must be even all the same.
TEST(Get, InALargerClusterTheOtherOwnersTakeTurns) {
  Rig rig(4);
  std::string key = "k";
  while (!rig.ring->IsOwner(PartitionOf(key), MemberId(1))) key += "k";
  std::map<uint32_t, int> reads;
  for (int i = 0; i < 20; ++i) {
    rig.Send(Get(key));
    const uint32_t peer = rig.ReadPeer();
    ++reads[peer];
    rig.AnswerRead(peer, Absent());
  }
  EXPECT_THAT(reads, ElementsAre(testing::Pair(testing::_, 10), testing::Pair(testing::_, 10)));
}

TEST(Get, WithROfOneAnswersFromTheLocalRecordAlone) {
  Rig rig;
  rig.local.records["k"] = kNew;
  auto reply = rig.Send(With(Get(), 1));
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
  EXPECT_TRUE(rig.transport.sent.empty());
}

TEST(Get, NotFoundCarriesAContext) {
  Rig rig;
  rig.local.records["k"] = MakeObject({{.store = 2, .counter = 4, .tombstone = true}});
  auto reply = rig.Send(Get());
  rig.AnswerRead(rig.ReadPeer(), Same());
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsNotFound((*reply)->status));
  EXPECT_TRUE(rig.Open((*reply)->context).vv.Covers(MakeDot(2, 4)));
  EXPECT_EQ((*reply)->facts.answered, 2u);

  auto absent = rig.Send(With(Get("nothing"), 1));
  EXPECT_TRUE(absl::IsNotFound((*absent)->status));
  EXPECT_FALSE((*absent)->context.empty());
}

TEST(Get, ConcurrentVersionsComeBackTogetherInCanonicalOrder) {
  Rig rig;
  rig.local.records["k"] = MakeObject({{.store = 3, .counter = 1, .value = "b"}});
  auto reply = rig.Send(Get());
  rig.AnswerRead(rig.ReadPeer(), Found(MakeObject({{.store = 2, .counter = 1, .value = "a"}})));
  EXPECT_THAT((*reply)->values, ElementsAre("a", "b"));
  EXPECT_EQ((*reply)->facts.stale, 2u) << "each replica lacked the other's version";

  rig.local.records["one"] = kNew;
  rig.Send(With(Get("one"), 1));
  EXPECT_EQ(rig.coordinator->figures().reads_with_siblings, 1u);
  EXPECT_EQ(rig.coordinator->figures().siblings_read, 2u);
}

TEST(Get, RepairsExactlyThePeerThatWasBehind) {
  Rig rig;
  rig.local.records["k"] = kNew;
  auto reply = rig.Send(Get());
  const uint32_t peer = rig.ReadPeer();
  rig.AnswerRead(peer, Found(kOld));
  ASSERT_TRUE(reply->has_value()) << "the read does not wait for the repair";
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
  EXPECT_EQ((*reply)->facts.stale, 1u);
  EXPECT_EQ(rig.transport.Count<MergeRequest>(), 1);
  const auto open = rig.transport.Open<MergeRequest>(MemberId(peer));
  ASSERT_EQ(open.size(), 1u);
  const auto& repair = std::get<MergeRequest>(rig.transport.sent[open[0]].request);
  EXPECT_EQ(repair.object, kNew.Encode());
  EXPECT_FALSE(repair.minter.has_value());
  EXPECT_EQ(rig.local.merges, 0);
  EXPECT_EQ(rig.coordinator->figures().read_repairs, 1u);
  FigureList list;
  list.Add(rig.coordinator->figures());
  EXPECT_GT(list.Of("henge_replica_request_duration_seconds", "read"), 0u);
  EXPECT_EQ(list.Of("henge_siblings_per_read"), 1u) << "one read returned one value";
}

TEST(Get, H49RepairsUnderWayAreBoundedInBytes) {
  Rig rig;
  const std::string large(1 << 20, 'v');
  rig.local.records["k"] = MakeObject({{.store = 2, .counter = 2, .value = large}});
  uint32_t peer = 0;
  for (int i = 0; i < 40; ++i) {
    auto reply = rig.Send(Get());
    peer = rig.ReadPeer();
    rig.AnswerRead(peer, Absent());
    ASSERT_TRUE(reply->has_value());
  }
  EXPECT_EQ(rig.transport.Count<MergeRequest>(), 15) << "the limit is 16 MiB";
  rig.Ack(peer);
  rig.Send(Get());
  rig.AnswerRead(rig.ReadPeer(), Absent());
  EXPECT_EQ(rig.transport.Count<MergeRequest>(), 16) << "a finished repair makes room";
}

TEST(Get, RepairsTheLocalRecordIfThatWasBehind) {
  Rig rig;
  auto reply = rig.Send(Get());
  rig.AnswerRead(rig.ReadPeer(), Found(kNew));
  rig.loop.Run();
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
  EXPECT_EQ(rig.local.merges, 1);
  EXPECT_EQ(rig.local.records["k"], kNew);
  EXPECT_EQ(rig.transport.Count<MergeRequest>(), 0);
}

TEST(Get, P47ARecordThatIsOnlyOnTheDiskIsReadBeforeThePeersAreAsked) {
  Rig rig;
  rig.local.records["k"] = kNew;
  rig.local.on_disk = true;
  auto reply = rig.Send(Get());
  EXPECT_TRUE(rig.transport.sent.empty());
  rig.local.ReleaseReads();
  ASSERT_EQ(rig.transport.sent.size(), 1u);
  EXPECT_TRUE(std::get<ReadRequest>(rig.transport.sent[0].request).known_digest.has_value());
  rig.AnswerRead(rig.ReadPeer(), Same());
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
  EXPECT_EQ((*reply)->facts.stale, 0u);
}

TEST(Get, HedgesAroundASlowDisk) {
  Rig rig;
  rig.local.records["k"] = kNew;
  rig.local.on_disk = true;
  auto reply = rig.Send(Get());
  rig.loop.Pass(milliseconds(20));
  rig.AnswerRead(rig.ReadPeer(), Found(kNew));
  rig.AnswerRead(rig.ReadPeer(), Found(kNew));
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
  rig.local.ReleaseReads();
}

TEST(Get, ABrokenLocalRecordIsAFailureAndNeverAbsence) {
  Rig rig;
  rig.local.read_error = absl::DataLossError("checksum");
  auto reply = rig.Send(Get());
  EXPECT_EQ(rig.transport.sent.size(), 2u) << "both other owners are needed now";
  rig.AnswerRead(2, Absent());
  EXPECT_FALSE(reply->has_value()) << "one absence is no quorum of two";
  rig.AnswerRead(3, Found(kNew));
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
  EXPECT_EQ((*reply)->facts.answered, 2u);
  EXPECT_EQ(rig.local.merges, 0) << "nothing is merged onto an unreadable record";
}

TEST(Get, AnUndecodableAnswerIsThatReplicasFailure) {
  Rig rig;
  rig.local.records["k"] = kNew;
  auto reply = rig.Send(Get());
  const uint32_t first = rig.ReadPeer();
  rig.AnswerRead(first, ReadReply{.found = true, .object = "garbage"});
  const uint32_t second = rig.ReadPeer();
  EXPECT_EQ(second, 5 - first);
  rig.AnswerRead(second, Same());
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
}

TEST(Get, AFailedPeerIsReplacedByTheNextOwnerAtOnce) {
  Rig rig;
  rig.local.records["k"] = kNew;
  auto reply = rig.Send(Get());
  const uint32_t first = rig.ReadPeer();
  rig.AnswerRead(first, absl::UnavailableError("connection refused"));
  rig.AnswerRead(5 - first, Same());
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
  EXPECT_EQ(rig.coordinator->figures().hedges, 0u);
}

TEST(Get, P39AFullQueueTowardsAPeerIsThatReplicasFailure) {
  Rig rig;
  rig.local.records["k"] = kNew;
  auto reply = rig.Send(Get());
  const uint32_t first = rig.ReadPeer();
  rig.AnswerRead(first, absl::ResourceExhaustedError("the queue to the peer is full"));
  ASSERT_FALSE(reply->has_value()) << "the full queue is no error for the client";
  rig.AnswerRead(5 - first, absl::ResourceExhaustedError("the queue to the peer is full"));
  EXPECT_TRUE(absl::IsUnavailable((*reply)->status)) << (*reply)->status;
}

TEST(Get, WithoutAQuorumSaysWhoAnsweredWhat) {
  Rig rig;
  rig.local.records["k"] = kNew;
  auto reply = rig.Send(Get());
  rig.AnswerRead(rig.ReadPeer(), absl::UnavailableError("connection refused"));
  rig.AnswerRead(rig.ReadPeer(), absl::UnavailableError("the connection broke"));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*reply)->status));
  EXPECT_THAT(Text(**reply), HasSubstr("1 of 2 needed owners answered"));
  EXPECT_THAT(Text(**reply), HasSubstr("n1: answered"));
  EXPECT_THAT(Text(**reply), HasSubstr("connection refused"));
  EXPECT_THAT(Text(**reply), HasSubstr("the connection broke"));
  EXPECT_EQ((*reply)->facts.answered, 1u);
  EXPECT_EQ(rig.coordinator->figures().quorum_failures, 1u);
}

TEST(Get, EndsAtItsDeadlineSayingWhoDidNotAnswer) {
  Rig rig;
  ClientRequest request = Get();
  request.budget = milliseconds(50);
  auto reply = rig.Send(request);
  EXPECT_EQ(rig.transport.sent[0].deadline, rig.clock.now + milliseconds(50)) << "the request carries its deadline";
  rig.loop.Pass(milliseconds(49));
  EXPECT_FALSE(reply->has_value());
  rig.loop.Pass(milliseconds(1));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsDeadlineExceeded((*reply)->status));
  EXPECT_THAT(Text(**reply), HasSubstr("n2: no answer"));
  EXPECT_EQ(rig.coordinator->figures().deadline_exceeded, 1u);
  rig.loop.Pass(milliseconds(100));  // for the probe that it sent
  EXPECT_FALSE(rig.loop.has_timers());
  rig.AnswerRead(2, Found(kNew));
  EXPECT_EQ(rig.transport.Count<MergeRequest>(), 0) << "nothing is left to repair";
}

TEST(Get, P14AStrictReadWaitsUntilEnoughOwnersHoldWhatItAnswers) {
  Rig rig;
  rig.local.records["k"] = kNew;
  auto reply = rig.Send(With(Get(), 2, QuorumMode::kStrict));
  rig.AnswerRead(rig.ReadPeer(), Found(kOld));
  EXPECT_FALSE(reply->has_value()) << "only this node holds the new record";
  EXPECT_EQ(rig.coordinator->figures().read_repairs_awaited, 2u);
  rig.Ack(2);
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
  EXPECT_EQ((*reply)->facts.stale, 1u);
}

TEST(Get, P14AStrictReadOfEqualRecordsNeedsNoRepair) {
  Rig rig;
  rig.local.records["k"] = kNew;
  auto reply = rig.Send(With(Get(), 2, QuorumMode::kStrict));
  rig.AnswerRead(rig.ReadPeer(), Same());
  ASSERT_TRUE(reply->has_value());
  EXPECT_EQ(rig.transport.Count<MergeRequest>(), 0);
}

TEST(Get, P14AStrictReadOfOneOwnerAsksAMajority) {
  Rig rig;
  rig.local.records["k"] = kNew;
  auto reply = rig.Send(With(Get(), 1, QuorumMode::kStrict));
  EXPECT_FALSE(reply->has_value());
  rig.AnswerRead(rig.ReadPeer(), Same());
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
  EXPECT_EQ(rig.transport.Count<MergeRequest>(), 0) << "each later strict read meets one of the two";
}

TEST(Get, P14AStrictReadThatCantSpreadItsAnswerIsUnavailable) {
  Rig rig;
  rig.local.records["k"] = kNew;
  auto reply = rig.Send(With(Get(), 2, QuorumMode::kStrict));
  rig.AnswerRead(rig.ReadPeer(), Found(kOld));
  rig.AnswerMerge(2, absl::UnavailableError("down"));
  EXPECT_FALSE(reply->has_value());
  rig.AnswerMerge(3, absl::UnavailableError("down"));
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*reply)->status));
  EXPECT_TRUE((*reply)->values.empty()) << "a value that is not on enough owners is not shown";
  EXPECT_THAT(Text(**reply), HasSubstr("n2: UNAVAILABLE: down"));
}

}  // namespace get_test
}  // namespace henge::coordinator_test
