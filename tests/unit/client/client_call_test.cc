// One call to one node: the request as the node gets it, and the reply as the client returns it.
#include <gmock/gmock.h>

#include <atomic>
#include <chrono>
#include <set>
#include <thread>

#include "henge/client.h"
#include "tests/support/segments_sent.h"
#include "tests/unit/client/fake_node.h"

namespace henge {
namespace client_call_test {

using testing::ElementsAre;
using testing::HasSubstr;

class ClientCallTest : public testing::Test {
 protected:
  ClientCallTest() : cluster_(1, 1), client_(*Client::Connect(cluster_.endpoints())) {}

  FakeNode& node() { return cluster_.node(0); }

  FakeCluster cluster_;
  Client client_;
};

TEST_F(ClientCallTest, GetReturnsValuesContextAndFacts) {
  node().OnRequest([](const v1::Request&) {
    v1::Reply reply = OkValue("one");
    reply.add_values("two");
    reply.mutable_facts()->set_needed(2);
    reply.mutable_facts()->set_answered(3);
    reply.mutable_facts()->set_stale(1);
    reply.mutable_facts()->set_coordinator(7);
    return reply;
  });
  auto read = client_.Get("k");
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_THAT(read->values, ElementsAre("one", "two"));
  EXPECT_TRUE(read->has_conflict());
  EXPECT_EQ(read->context, "context");
  EXPECT_EQ(read->facts.needed, 2u);
  EXPECT_EQ(read->facts.answered, 3u);
  EXPECT_EQ(read->facts.stale, 1u);
  EXPECT_EQ(read->facts.coordinator, 7u);
  EXPECT_EQ(read->facts.attempts, 1);
}

TEST_F(ClientCallTest, AnAbsentKeyIsNoErrorAndItsContextIsKept) {
  node().OnRequest([](const v1::Request&) {
    v1::Reply reply = Failure(static_cast<int>(absl::StatusCode::kNotFound), "no value under this key");
    reply.set_context("seen the delete");
    return reply;
  });
  auto read = client_.Get("k");
  ASSERT_TRUE(read.ok());
  EXPECT_FALSE(read->found());
  EXPECT_EQ(read->context, "seen the delete");
}

TEST_F(ClientCallTest, TheRequestSaysAllThatTheCallerAskedFor) {
  CallOptions options;
  options.bucket = "carts";
  options.quorum = Quorum::Of(3).Strict();
  options.timeout = Millis(2000);
  options.expires_at = std::chrono::system_clock::time_point(std::chrono::milliseconds(1234567890123));
  EXPECT_TRUE(client_.Put("key", std::string("va\0lue", 6), "ctx", options).ok());
  v1::Request request = node().requests().at(0);
  EXPECT_EQ(request.op(), v1::OP_PUT);
  EXPECT_EQ(request.bucket(), "carts");
  EXPECT_EQ(request.key(), "key");
  EXPECT_EQ(request.value(), std::string("va\0lue", 6));
  EXPECT_EQ(request.context(), "ctx");
  EXPECT_EQ(request.quorum(), 3u);
  EXPECT_EQ(request.mode(), v1::QUORUM_MODE_STRICT);
  EXPECT_EQ(request.expires_at_ms(), 1234567890123);
  EXPECT_FALSE(request.retry());
  EXPECT_GT(request.budget_us(), 1'000'000u);
  EXPECT_LT(request.budget_us(), 2'000'000u) << "the node's own answer must have time to come back";
}

TEST_F(ClientCallTest, DefaultsStayUnsaidOnTheWire) {
  EXPECT_TRUE(client_.Get("key").ok());
  v1::Request request = node().requests().at(0);
  EXPECT_EQ(request.bucket(), "");
  EXPECT_FALSE(request.has_quorum());
  EXPECT_EQ(request.op_id_high(), 0u);
}

TEST_F(ClientCallTest, EveryMutationHasAnOpIdOfItsOwn) {
  client_.Put("a", "1", "seen");
  client_.Put("a", "1", "seen");
  client_.Delete("a", "seen");
  auto requests = node().requests();
  ASSERT_EQ(requests.size(), 3u);
  std::set<uint64_t> lows;
  for (const auto& request : requests) {
    EXPECT_NE(request.op_id_high(), 0u);
    EXPECT_EQ(request.op_id_high(), requests[0].op_id_high());
    lows.insert(request.op_id_low());
  }
  EXPECT_EQ(lows.size(), 3u);
  EXPECT_EQ(requests[2].op(), v1::OP_DELETE);
}

// A delete may be repeated after it was acknowledged, and must not cover values written since. So all attempts carry
// the context of one read.
TEST_F(ClientCallTest, ADeleteWithoutAContextReadsAndDeletesWhatItSaw) {
  node().OnRequest([](const v1::Request& request) {
    v1::Reply reply = request.op() == v1::OP_GET ? OkValue("v") : Ok();
    if (request.op() == v1::OP_GET) reply.set_context("seen by the read");
    return reply;
  });
  EXPECT_TRUE(client_.Delete("k", {}, {.bucket = "carts", .quorum = Quorum::Of(3).Strict()}).ok());
  auto requests = node().requests();
  ASSERT_EQ(requests.size(), 2u);
  EXPECT_EQ(requests[0].op(), v1::OP_GET);
  EXPECT_EQ(requests[0].bucket(), "carts");
  EXPECT_FALSE(requests[0].has_quorum()) << "3 is the quorum of the delete, the read uses its default";
  EXPECT_EQ(requests[1].op(), v1::OP_DELETE);
  EXPECT_EQ(requests[1].context(), "seen by the read");
  EXPECT_EQ(requests[1].quorum(), 3u);
}

TEST_F(ClientCallTest, APutWithoutAContextReadsAndReplacesWhatItSaw) {
  node().OnRequest([](const v1::Request& request) {
    v1::Reply reply = request.op() == v1::OP_GET ? OkValue("old") : Ok();
    if (request.op() == v1::OP_GET) reply.set_context("seen by the read");
    return reply;
  });
  const WriteResult put = client_.Put("k", "v", {}, {.bucket = "carts", .quorum = Quorum::Of(3)});
  EXPECT_TRUE(put.ok()) << put.status;
  EXPECT_FALSE(put.blind);
  auto requests = node().requests();
  ASSERT_EQ(requests.size(), 2u);
  EXPECT_EQ(requests[0].op(), v1::OP_GET);
  EXPECT_EQ(requests[0].bucket(), "carts");
  EXPECT_EQ(requests[0].value(), "");
  EXPECT_FALSE(requests[0].has_quorum()) << "3 is the quorum of the put, the read uses its default";
  EXPECT_EQ(requests[1].op(), v1::OP_PUT);
  EXPECT_EQ(requests[1].value(), "v");
  EXPECT_EQ(requests[1].context(), "seen by the read");
}

v1::Reply FullRecord(v1::Outcome outcome = v1::OUTCOME_NOT_APPLIED) {
  return Failure(static_cast<int>(absl::StatusCode::kFailedPrecondition), "too many concurrent versions", outcome);
}

TEST_F(ClientCallTest, APutWithoutAContextReadsAgainWhileOthersFillTheRecord) {
  std::atomic<int> reads{0};
  node().OnRequest([&reads](const v1::Request& request) {
    if (request.op() != v1::OP_GET) return request.context() == "read 6" ? Ok() : FullRecord();
    v1::Reply reply = OkValue("old");
    reply.set_context("read " + std::to_string(++reads));
    return reply;
  });
  const WriteResult put = client_.Put("k", "v", {}, {.timeout = Millis(60'000)});
  EXPECT_TRUE(put.ok()) << put.status;
  EXPECT_EQ(put.facts.attempts, 6);
  ASSERT_EQ(node().requests().size(), 12u);
  EXPECT_EQ(node().requests().back().value(), "v");
}

TEST_F(ClientCallTest, APutEndsWithTheRefusalIfTheRecordStaysFull) {
  node().OnRequest([](const v1::Request& request) { return request.op() == v1::OP_GET ? OkValue("v") : FullRecord(); });
  const WriteResult put = client_.Put("k", "v", {}, {.timeout = Millis(1000)});
  EXPECT_FALSE(put.ok());
  EXPECT_THAT(std::string(put.status.message()), HasSubstr("too many concurrent versions"));
  EXPECT_LT(node().requests().size(), 100u) << "the client pauses between the attempts";
}

// Only the caller can resolve what its own context misses. A put that may have been applied is not made twice.
TEST_F(ClientCallTest, NoOtherPutReadsAgainForAFullRecord) {
  node().OnRequest([](const v1::Request& request) {
    if (request.op() == v1::OP_GET) return OkValue("v");
    return request.key() == "in doubt" ? FullRecord(v1::OUTCOME_UNKNOWN) : FullRecord();
  });
  EXPECT_EQ(client_.Put("k", "v", "its own").status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(client_.Put("k", "v", {}, {.blind = true}).status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(client_.Put("in doubt", "v").outcome, Outcome::kUnknown);
  EXPECT_EQ(node().requests().size(), 4u);
}

TEST_F(ClientCallTest, ABlindPutIsOneRequestWithoutAContext) {
  EXPECT_TRUE(client_.Put("k", "v", {}, {.blind = true}).ok());
  auto requests = node().requests();
  ASSERT_EQ(requests.size(), 1u);
  EXPECT_EQ(requests[0].op(), v1::OP_PUT);
  EXPECT_EQ(requests[0].context(), "");
}

// P14: nobody holds the key in reach, yet a sloppy bucket takes writes.
TEST_F(ClientCallTest, ASloppyPutThatCannotReadIsMadeBlindAndSaysSo) {
  node().OnRequest(
      [](const v1::Request& request) { return request.op() == v1::OP_GET ? Failure(14, "no owner answered") : Ok(); });
  const WriteResult sloppy = client_.Put("k", "v", {}, {.timeout = Millis(1000)});
  EXPECT_TRUE(sloppy.ok()) << sloppy.status;
  EXPECT_TRUE(sloppy.blind);
  // The attempts end this put, because the last one before a deadline may get its answer too late on a busy machine.
  ClientOptions options;
  options.retry.attempts_max = 3;
  auto brief = Client::Connect(cluster_.endpoints(), options);
  ASSERT_TRUE(brief.ok()) << brief.status();
  EXPECT_TRUE(brief->Put("k", "v").blind);
  const WriteResult strict = brief->Put("k", "v", {}, {.quorum = Quorum().Strict()});
  EXPECT_EQ(strict.status.code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(strict.outcome, Outcome::kNotApplied);
  EXPECT_FALSE(strict.blind);
}

// With a single survivor: what it holds is replaced, and no sibling made of it.
TEST_F(ClientCallTest, AMutationOfOneReplicaReadsOneIfThereAreNoMore) {
  node().OnRequest([](const v1::Request& request) {
    if (request.op() != v1::OP_GET) return Ok();
    if (request.quorum() != 1) return Failure(14, "one of two answered");
    v1::Reply reply = OkValue("old");
    reply.set_context("what the survivor holds");
    return reply;
  });
  const CallOptions one{.quorum = Quorum::One(), .timeout = Millis(2000)};
  for (const WriteResult& result : {client_.Put("k", "v", {}, one), client_.Delete("k", {}, one)}) {
    EXPECT_TRUE(result.ok()) << result.status;
    EXPECT_FALSE(result.blind);
    EXPECT_EQ(node().requests().back().context(), "what the survivor holds");
  }
}

TEST_F(ClientCallTest, AReadTellsWhenEachValueExpires) {
  node().OnRequest([](const v1::Request&) {
    v1::Reply reply = OkValue("for ever");
    reply.add_values("for a while");
    reply.add_expires_at_ms(0);
    reply.add_expires_at_ms(1234567890123);
    reply.set_now_ms(1234567890000);
    return reply;
  });
  const auto read = client_.Get("k");
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->expires_at(0), std::nullopt);
  EXPECT_EQ(read->expires_at(1), std::chrono::system_clock::time_point(Millis(1234567890123)));
  EXPECT_EQ(read->time_left(0), std::nullopt);
  EXPECT_EQ(read->time_left(1), Millis(123)) << "by the node's clock";
}

TEST_F(ClientCallTest, ATouchIsOneRequestWithoutValueOrContext) {
  EXPECT_TRUE(client_.Touch("k", {.ttl = std::chrono::minutes(30)}).ok());
  EXPECT_TRUE(client_.PersistFuture("k").get().ok());
  const std::vector<v1::Request> requests = node().requests();
  ASSERT_EQ(requests.size(), 2u);
  EXPECT_EQ(requests[0].op(), v1::OP_TOUCH);
  EXPECT_EQ(requests[0].ttl_ms(), 1'800'000u);
  EXPECT_EQ(requests[0].context(), "");
  EXPECT_EQ(requests[1].op(), v1::OP_PERSIST);
  EXPECT_FALSE(requests[1].has_ttl_ms());
  const WriteResult backwards = client_.Touch("k", {.ttl = Millis(-1)});
  EXPECT_EQ(backwards.status.code(), absl::StatusCode::kOutOfRange);
  EXPECT_EQ(backwards.status.message(), "the touch's TTL is negative: say how long the values last from now on");
}

// P41: the node refuses the touch once the client may have sent it to another one.
TEST_F(ClientCallTest, ATouchNamesTheTimeWhenItGoesToAnotherNode) {
  node().TellTime(7'000'000'000);
  EXPECT_TRUE(client_.Get("k").ok());
  EXPECT_TRUE(client_.Touch("k", {.ttl = std::chrono::minutes(30)}).ok());
  const v1::Request touch = node().requests().back();
  EXPECT_GT(touch.valid_until_us(), 7'000'000'000u + 400'000);
  EXPECT_LT(touch.valid_until_us(), 7'000'000'000u + 60'000'000);
  std::atomic<int> attempts = 0;
  node().OnRequest([&attempts](const v1::Request&) {
    v1::Reply reply = Ok();
    if (++attempts > 1) return reply;
    reply.set_code(static_cast<uint32_t>(absl::StatusCode::kDeadlineExceeded));
    reply.set_outcome(v1::OUTCOME_NOT_APPLIED);
    return reply;
  });
  EXPECT_TRUE(client_.Persist("k").ok()) << "it is sent again";
  const std::vector<v1::Request> requests = node().requests();
  EXPECT_GT(requests.back().valid_until_us(), requests[requests.size() - 2].valid_until_us() + 300'000)
      << "with more time";
}

// The node calls it "unknown", because an earlier attempt may have been applied.
TEST_F(ClientCallTest, P8ARetryThatANodeWasTooLateToBeginGetsMoreTime) {
  node().TellTime(7'000'000'000);
  EXPECT_TRUE(client_.Get("k").ok());
  std::atomic<int> attempts = 0;
  node().OnRequest([&attempts](const v1::Request&) {
    v1::Reply reply = Ok();
    if (++attempts > 1) return reply;
    reply.set_code(static_cast<uint32_t>(absl::StatusCode::kDeadlineExceeded));
    reply.set_outcome(v1::OUTCOME_UNKNOWN);
    reply.mutable_facts()->set_needed(2);
    return reply;
  });
  EXPECT_TRUE(client_.Put("k", "v", "seen").ok());
  const std::vector<v1::Request> requests = node().requests();
  ASSERT_EQ(requests.size(), 3u);
  EXPECT_GT(requests[2].valid_until_us(), requests[1].valid_until_us() + 300'000);
}

TEST_F(ClientCallTest, TheFirstTouchOfAConnectionNamesThatTimeToo) {
  node().TellTime(7'000'000'000);
  Client other = *Client::Connect(cluster_.endpoints());
  EXPECT_TRUE(other.Touch("k", {.ttl = std::chrono::minutes(30)}).ok());
  EXPECT_GT(node().requests().back().valid_until_us(), 7'000'000'000u);
}

TEST_F(ClientCallTest, ADeleteWhoseReadFailsIsNotApplied) {
  node().OnRequest([](const v1::Request&) {
    v1::Reply reply;
    reply.set_code(static_cast<uint32_t>(absl::StatusCode::kInvalidArgument));
    reply.set_message("no such bucket");
    return reply;
  });
  const WriteResult result = client_.Delete("k");
  EXPECT_EQ(result.status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(result.outcome, Outcome::kNotApplied);
  EXPECT_EQ(node().requests().size(), 1u);
}

TEST_F(ClientCallTest, AWriteReturnsItsOutcomeContextAndFacts) {
  node().OnRequest([](const v1::Request&) {
    v1::Reply reply = Ok();
    reply.set_context("next");
    reply.set_siblings(2);
    reply.mutable_facts()->set_primaries(2);
    reply.mutable_facts()->set_fallbacks(1);
    reply.mutable_facts()->set_durable(3);
    return reply;
  });
  WriteResult write = client_.Put("k", "v");
  EXPECT_TRUE(write.ok());
  EXPECT_EQ(write.outcome, Outcome::kApplied);
  EXPECT_EQ(write.context, "next");
  EXPECT_EQ(write.siblings, 2u);
  EXPECT_EQ(write.facts.primaries, 2u);
  EXPECT_EQ(write.facts.fallbacks, 1u);
  EXPECT_EQ(write.facts.durable, 3u);
}

TEST_F(ClientCallTest, ErrorsKeepTheNodesCodeAndWords) {
  node().OnRequest([](const v1::Request&) { return Failure(3, "no bucket is named 'x'", v1::OUTCOME_NOT_APPLIED); });
  WriteResult write = client_.Put("k", "v");
  EXPECT_EQ(write.status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(write.status.message(), "no bucket is named 'x'");
  EXPECT_EQ(write.outcome, Outcome::kNotApplied);
  EXPECT_EQ(client_.Get("k").status().code(), absl::StatusCode::kInvalidArgument);
}

TEST_F(ClientCallTest, WhatNoNodeWouldTakeIsRefusedBeforeItIsSent) {
  WriteResult empty_key = client_.Put("", "v");
  EXPECT_EQ(empty_key.status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(empty_key.outcome, Outcome::kNotApplied);
  EXPECT_THAT(std::string(client_.Get(std::string(4097, 'k')).status().message()), HasSubstr("4097"));
  EXPECT_THAT(std::string(client_.Put("k", std::string((1 << 20) + 1, 'v')).status.message()),
              HasSubstr("the limit is 1048576"));
  EXPECT_FALSE(client_.Put("k", "v", std::string((1 << 20) + 1, 'c')).ok());
  CallOptions options;
  options.timeout = Millis(0);
  EXPECT_EQ(client_.Get("k", options).status().code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_EQ(node().requests().size(), 0u);
}

TEST_F(ClientCallTest, TheLargestKeyAndValueArriveWhole) {
  node().OnRequest([](const v1::Request& request) { return OkValue(request.value()); });
  std::string value(1 << 20, 'v');
  EXPECT_TRUE(client_.Put(std::string(4096, 'k'), value, "seen").ok());
  EXPECT_EQ(node().requests().at(0).value(), value);
}

TEST_F(ClientCallTest, ABlockingCallInsideACompletionIsRefusedInsteadOfHanging) {
  std::promise<absl::Status> inner;
  client_.GetAsync("k", {}, [&](absl::StatusOr<ReadResult>) { inner.set_value(client_.Get("k").status()); });
  EXPECT_EQ(inner.get_future().get().code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(ClientCallTest, FuturesCarryTheSameResults) {
  node().OnRequest([](const v1::Request& request) { return request.op() == v1::OP_GET ? OkValue("v") : Ok(); });
  auto read = client_.GetFuture("k");
  auto write = client_.PutFuture("k", "v");
  auto erase = client_.DeleteFuture("k");
  EXPECT_THAT(read.get()->values, ElementsAre("v"));
  EXPECT_TRUE(write.get().ok());
  EXPECT_TRUE(erase.get().ok());
}

TEST_F(ClientCallTest, CallsThatAreStartedInACompletionLeaveTogether) {
  constexpr int kCalls = 50;
  std::promise<void> all;
  std::atomic<int> left{kCalls};
  client_.GetAsync("first", {}, [&](absl::StatusOr<ReadResult>) {
    for (int i = 0; i < kCalls; ++i) {
      client_.GetAsync("k", {}, [&](absl::StatusOr<ReadResult>) {
        if (--left == 0) all.set_value();
      });
    }
  });
  all.get_future().get();
  EXPECT_EQ(node().requests().size(), 1u + kCalls);
  EXPECT_EQ(node().frames(), 2u);
}

TEST_F(ClientCallTest, ACallThatIsStartedInACompletionCostsOneMessage) {
  constexpr uint32_t kCalls = 200;
  const int port = std::stoi(node().address().substr(node().address().rfind(':') + 1));
  EXPECT_TRUE(client_.Get("k").ok());
  const uint32_t before = SegmentsSent(SocketEnd::kPeersPort, port);
  EXPECT_GT(before, 0u);
  std::promise<void> all;
  uint32_t left = kCalls;
  std::function<void(absl::StatusOr<ReadResult>)> next = [&](const absl::StatusOr<ReadResult>&) {
    if (--left == 0) return all.set_value();
    client_.GetAsync("k", {}, next);
  };
  client_.GetAsync("k", {}, next);
  all.get_future().get();
  EXPECT_LT(SegmentsSent(SocketEnd::kPeersPort, port) - before, kCalls * 3 / 2) << "the reads of replies cost none";
}

TEST_F(ClientCallTest, ManyThreadsShareOneStream) {
  node().OnRequest([](const v1::Request& request) { return OkValue(request.key()); });
  std::vector<std::thread> threads;
  std::atomic<int> wrong{0};
  for (int t = 0; t < 8; ++t) {
    threads.emplace_back([&, t] {
      for (int i = 0; i < 300; ++i) {
        std::string key = absl::StrCat("t", t, "-", i);
        auto read = client_.Get(key);
        if (!read.ok() || read->values != std::vector<std::string>{key}) ++wrong;
      }
    });
  }
  for (auto& thread : threads) thread.join();
  EXPECT_EQ(wrong, 0);
  EXPECT_EQ(node().requests().size(), 2400u);
}

TEST(ClientLimitTest, WithTooManyCallsInFlightTheNextOneWaitsInVainForRoom) {
  FakeCluster cluster(1, 1);
  cluster.OnRequest([](const v1::Request&) { return std::nullopt; });
  ClientOptions options;
  options.in_flight_max = 2;
  auto client = Client::Connect(cluster.endpoints(), options);
  auto first = client->GetFuture("a");
  auto second = client->GetFuture("b");
  CallOptions patient;
  patient.timeout = Millis(100);
  absl::Status third = client->Get("c", patient).status();
  EXPECT_EQ(third.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_THAT(std::string(third.message()), HasSubstr("in_flight_max"));
}

TEST(ClientLimitTest, WithTooManyBytesInFlightTheNextCallsWaitForRoom) {
  FakeCluster cluster(1, 1);
  ClientOptions options;
  options.in_flight_bytes_max = 1000;
  auto client = Client::Connect(cluster.endpoints(), options);
  std::vector<std::future<WriteResult>> writes;
  for (int i = 0; i < 50; ++i) writes.push_back(client->PutFuture("a", std::string(i % 2 == 0 ? 900 : 2000, 'v')));
  for (auto& write : writes) EXPECT_TRUE(write.get().ok());
  std::vector<PutItem> items;
  for (int i = 0; i < 50; ++i) items.push_back({absl::StrCat("k", i), std::string(400, 'v'), ""});
  for (const WriteResult& result : client->BatchPut(std::move(items))) EXPECT_TRUE(result.ok()) << result.status;
}

TEST(ClientLimitTest, CompletionFunctionsNeverWaitForRoom) {
  FakeCluster cluster(1, 1);
  ClientOptions options;
  options.in_flight_max = 2;
  auto client = Client::Connect(cluster.endpoints(), options);
  cluster.OnRequest(
      [](const v1::Request& request) { return request.key() == "first" ? std::optional(Ok()) : std::nullopt; });
  std::atomic<int> refused = 0;
  std::promise<void> ended;
  client->GetAsync("first", {}, [&](absl::StatusOr<ReadResult>) {
    for (int i = 0; i < 5; ++i) {
      client->GetAsync("k", {}, [&](absl::StatusOr<ReadResult> read) {
        if (absl::IsResourceExhausted(read.status()) && ++refused == 1) ended.set_value();
      });
    }
  });
  ended.get_future().get();
  client = absl::CancelledError("closed before what its functions use");
  EXPECT_EQ(refused, 1);
}

}  // namespace client_call_test
}  // namespace henge
