// The client's retries: the cases, the nodes that are asked next, and the result that the caller sees.
#include <gmock/gmock.h>

#include <atomic>
#include <chrono>
#include <map>
#include <mutex>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "henge/client.h"
#include "tests/unit/client/fake_node.h"

namespace henge {
namespace client_retry_test {

using std::chrono::milliseconds;
using testing::HasSubstr;

constexpr int kUnavailable = 14;
constexpr int kResourceExhausted = 8;
constexpr int kAborted = 10;

std::chrono::milliseconds Since(std::chrono::steady_clock::time_point begun) {
  return std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - begun);
}

class ClientRetryTest : public testing::Test {
 protected:
  ClientRetryTest() : cluster_(3), client_(*Client::Connect(cluster_.endpoints(), Patient())) {
    cluster_.AwaitStreams();
    key_ = cluster_.KeyOwnedBy(0);
  }

  // A call that fails at every node ends with its deadline, so these tests keep it short.
  static CallOptions Short() {
    CallOptions options;
    options.timeout = Millis(300);
    return options;
  }

  static ClientOptions Patient() {
    ClientOptions options;
    options.timeout = Millis(20000);
    return options;
  }

  FakeNode& owner(size_t position) { return cluster_.Owner(key_, position); }

  FakeCluster cluster_;
  Client client_;
  std::string key_;
};

TEST_F(ClientRetryTest, AFailedWriteTellsHowFarItCame) {
  cluster_.OnRequest([](const v1::Request&) -> std::optional<v1::Reply> {
    v1::Reply reply = Failure(kUnavailable, "1 of 2 copies are on disk", v1::OUTCOME_UNKNOWN);
    reply.mutable_facts()->set_durable(1);
    return reply;
  });
  CallOptions options = Short();
  options.blind = true;
  const WriteResult write = client_.Put(key_, "v", {}, options);
  EXPECT_FALSE(write.ok());
  EXPECT_EQ(write.facts.needed, 2u);
  EXPECT_EQ(write.facts.durable, 1u);
  EXPECT_GT(write.facts.attempts, 1);
}

TEST_F(ClientRetryTest, AWriteThatWaitsForSitesStaysAtItsNode) {
  ClientOptions options = Patient();
  options.retry.patience = Millis(20);
  Client client = *Client::Connect(cluster_.endpoints(), options);
  for (size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).AwaitStreams(2);
  cluster_.OnRequest([](const v1::Request&) { return std::nullopt; });
  const WriteResult write = client.Put(key_, "v", "seen", {.timeout = Millis(400), .sites = 2});
  EXPECT_EQ(write.facts.attempts, 1);
  for (size_t i = 0; i < cluster_.size(); ++i) {
    for (const v1::Request& request : cluster_.node(i).requests()) EXPECT_EQ(request.sites(), 2U);
  }
}

TEST_F(ClientRetryTest, AnUnavailableOwnerIsLeftForTheNext) {
  owner(0).OnRequest([](const v1::Request&) { return Failure(kUnavailable, "draining", v1::OUTCOME_NOT_APPLIED); });
  owner(1).OnRequest([](const v1::Request&) { return OkValue("v"); });
  auto read = client_.Get(key_);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->facts.attempts, 2);
  EXPECT_EQ(owner(0).requests().size(), 1u);
  EXPECT_EQ(owner(1).requests().size(), 1u);
}

TEST_F(ClientRetryTest, AnOwnerWhoseCopyIsDamagedIsLeftForTheNext) {
  owner(0).OnRequest([](const v1::Request&) { return Failure(15, "checksum", v1::OUTCOME_NOT_APPLIED); });
  const WriteResult write = client_.Put(key_, "v", "seen");
  EXPECT_TRUE(write.ok()) << write.status;
  EXPECT_EQ(write.facts.attempts, 2);
}

TEST_F(ClientRetryTest, APutThatSurelyDidNothingIsSentAgainWithoutTheRetryFlag) {
  owner(0).OnRequest([](const v1::Request&) { return Failure(kUnavailable, "draining", v1::OUTCOME_NOT_APPLIED); });
  WriteResult write = client_.Put(key_, "v", "seen");
  EXPECT_TRUE(write.ok());
  v1::Request first = owner(0).requests().at(0), second = owner(1).requests().at(0);
  EXPECT_FALSE(second.retry());
  EXPECT_EQ(first.op_id_high(), second.op_id_high());
  EXPECT_EQ(first.op_id_low(), second.op_id_low());
}

// The node must look for the op id before it mints (P8).
TEST_F(ClientRetryTest, APutInDoubtIsSentAgainWithTheSameOpIdAndTheRetryFlag) {
  owner(0).OnRequest(
      [](const v1::Request&) { return Failure(kUnavailable, "1 of 2 replicas answered", v1::OUTCOME_UNKNOWN); });
  WriteResult write = client_.Put(key_, "v", "ctx");
  EXPECT_TRUE(write.ok());
  EXPECT_EQ(write.facts.attempts, 2);
  v1::Request first = owner(0).requests().at(0), second = owner(1).requests().at(0);
  EXPECT_FALSE(first.retry());
  EXPECT_TRUE(second.retry());
  EXPECT_EQ(first.op_id_high(), second.op_id_high());
  EXPECT_EQ(first.op_id_low(), second.op_id_low());
  EXPECT_EQ(second.value(), "v");
  EXPECT_EQ(second.context(), "ctx");
}

// A node that passes a put on knows no quorum. Its owner may have applied the put before the connection broke.
TEST_F(ClientRetryTest, APutThatWasPassedOnWithoutAnAnswerIsInDoubt) {
  v1::Reply lost = Failure(kUnavailable, "forwarding to an owner of the key failed", v1::OUTCOME_UNKNOWN);
  lost.clear_facts();
  owner(0).OnRequest([lost](const v1::Request&) { return lost; });
  EXPECT_TRUE(client_.Put(key_, "v", "seen").ok());
  EXPECT_TRUE(owner(1).requests().at(0).retry());
  cluster_.OnRequest([lost](const v1::Request&) { return lost; });
  EXPECT_EQ(client_.Put(key_, "v", "seen", Short()).outcome, Outcome::kUnknown);
}

// The first attempt may have been applied, and its version replaced since.
TEST_F(ClientRetryTest, AChangedKeyLeavesTheDoubtIfTheNodeIsNotSure) {
  std::atomic<int> attempts{0};
  cluster_.OnRequest([&attempts](const v1::Request&) {
    if (attempts++ == 0) return Failure(kUnavailable, "1 of 2 replicas answered", v1::OUTCOME_UNKNOWN);
    v1::Reply changed = Failure(kAborted, "the key has changed", v1::OUTCOME_UNKNOWN);
    changed.clear_facts();
    return changed;
  });
  const WriteResult write = client_.Put(key_, "v", "seen");
  EXPECT_EQ(write.status.code(), absl::StatusCode::kAborted);
  EXPECT_EQ(write.outcome, Outcome::kUnknown);
}

TEST_F(ClientRetryTest, APutOnAStreamThatBreaksIsSentElsewhereWithTheRetryFlag) {
  owner(0).OnRequest([](const v1::Request&) { return std::nullopt; });
  auto write = client_.PutFuture(key_, "v", "seen");
  owner(0).AwaitRequests(1);
  owner(0).BreakStreams();
  EXPECT_TRUE(write.get().ok());
  v1::Request first = owner(0).requests().at(0), second = owner(1).requests().at(0);
  EXPECT_TRUE(second.retry());
  EXPECT_EQ(first.op_id_low(), second.op_id_low());
}

// P8: the node may live although the connection broke, and would undo what is written after the second attempt.
TEST_F(ClientRetryTest, P8ATouchAndALastWriterWinsPutLeaveABrokenStreamWhenItsNodeWouldRefuseThem) {
  const auto state = CreateBucket(cluster_.state(), "last", ConflictPolicy::kLastWriterWins, {});
  ASSERT_TRUE(state.ok()) << state.status();
  for (size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).SetState(*state);
  ClientOptions options = Patient();
  options.retry.patience = Millis(100);
  Client client = *Client::Connect(cluster_.endpoints(), options);
  owner(0).AwaitStreams(2);
  const auto begun = std::chrono::steady_clock::now();
  std::mutex mutex;
  std::map<v1::Op, milliseconds> again;
  owner(0).OnRequest([](const v1::Request&) { return std::nullopt; });
  owner(1).OnRequest([&](const v1::Request& request) {
    std::lock_guard lock(mutex);
    again[request.op()] = Since(begun);
    return Ok();
  });
  auto touch = client.PersistFuture(key_);
  auto put = client.PutFuture(key_, "v", "seen", {.bucket = "last"});
  owner(0).AwaitRequests(2);
  owner(0).BreakStreams();
  EXPECT_TRUE(touch.get().ok());
  EXPECT_TRUE(put.get().ok());
  std::lock_guard lock(mutex);
  EXPECT_GE(again[v1::OP_PERSIST], milliseconds(100));
  EXPECT_GE(again[v1::OP_PUT], milliseconds(100));
}

// The connection is open, but the node never answers: it is paused, or a cut swallows its packets.
TEST_F(ClientRetryTest, CallsLeaveASilentNodeAndLaterOnesGoAroundIt) {
  owner(0).OnRequest([](const v1::Request&) { return std::nullopt; });
  const auto begun = std::chrono::steady_clock::now();
  std::vector<std::future<WriteResult>> writes;
  for (int i = 0; i < 300; ++i) writes.push_back(client_.PutFuture(key_, "v", "seen"));
  for (auto& write : writes) {
    WriteResult result = write.get();
    EXPECT_TRUE(result.ok()) << result.status;
    EXPECT_EQ(result.facts.attempts, 2);
  }
  EXPECT_LT(Since(begun), milliseconds(5000));
  EXPECT_TRUE(owner(1).requests().at(0).retry()) << "P8: the first node may still apply it";
  const size_t asked = owner(0).requests().size();
  for (int i = 0; i < 100; ++i) EXPECT_TRUE(client_.Get(key_).ok());
  EXPECT_LE(owner(0).requests().size(), asked + 1) << "at most one call probes the silent node";
}

TEST_F(ClientRetryTest, ASilentNodeThatAnswersAgainIsUsedAgain) {
  std::atomic<bool> silent = true;
  owner(0).OnRequest([&](const v1::Request&) { return silent ? std::nullopt : std::optional(OkValue("first")); });
  owner(1).OnRequest([](const v1::Request&) { return OkValue("second"); });
  EXPECT_EQ(client_.Get(key_)->values[0], "second");
  silent = false;
  const auto begun = std::chrono::steady_clock::now();
  while (client_.Get(key_)->values[0] != "first" && Since(begun) < milliseconds(15000)) {
  }
  for (int i = 0; i < 10; ++i) EXPECT_EQ(client_.Get(key_)->values[0], "first");
}

// For example a read of all replicas while one is down. The node answers other requests, so the client stays with it.
TEST_F(ClientRetryTest, ASlowCallBesideQuickOnesIsLeftAlone) {
  owner(0).OnRequest(
      [](const v1::Request& request) { return request.value() == "slow" ? std::nullopt : std::optional(Ok()); });
  CallOptions slow;
  slow.timeout = Millis(2000);
  auto write = client_.PutFuture(key_, "slow", "seen", slow);
  while (write.wait_for(milliseconds(1)) != std::future_status::ready)
    EXPECT_TRUE(client_.Put(key_, "quick", "seen").ok());
  const WriteResult result = write.get();
  EXPECT_EQ(result.status.code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_EQ(result.facts.attempts, 1);
  EXPECT_EQ(owner(1).requests().size(), 0u);
}

// For example a node that is cut off from its peers: it answers, but can't serve.
TEST_F(ClientRetryTest, ANodeThatFailsEveryCallIsGoneAround) {
  owner(0).OnRequest(
      [](const v1::Request&) { return Failure(kUnavailable, "1 of 2 replicas answered", v1::OUTCOME_UNKNOWN); });
  for (int i = 0; i < 100; ++i) EXPECT_TRUE(client_.Put(key_, "v", "seen").ok()) << i;
  EXPECT_LE(owner(0).requests().size(), 10u) << "three calls, then one a second";
}

TEST_F(ClientRetryTest, ManyCallsOnAStreamThatBreaksAllMoveOn) {
  constexpr int kCalls = 300;
  owner(0).OnRequest([](const v1::Request&) { return std::nullopt; });
  std::vector<std::future<WriteResult>> writes;
  for (int i = 0; i < kCalls; ++i) writes.push_back(client_.PutFuture(key_, "v", "seen"));
  owner(0).AwaitRequests(kCalls);
  owner(0).Stop();
  int failed = 0;
  for (auto& write : writes) failed += write.get().ok() ? 0 : 1;
  EXPECT_EQ(failed, 0);
}

TEST_F(ClientRetryTest, DoubtStaysEvenIfALaterAttemptSurelyDidNothing) {
  std::atomic<int> attempts{0};
  cluster_.OnRequest([&](const v1::Request&) {
    return attempts++ == 0 ? Failure(kUnavailable, "1 of 2 replicas answered", v1::OUTCOME_UNKNOWN)
                           : Failure(kUnavailable, "nothing was written", v1::OUTCOME_NOT_APPLIED);
  });
  WriteResult write = client_.Put(key_, "v", "seen", Short());
  EXPECT_FALSE(write.ok());
  EXPECT_EQ(write.outcome, Outcome::kUnknown);
  EXPECT_GT(attempts, 4);
  EXPECT_THAT(std::string(write.status.message()), HasSubstr("1 of 2 replicas answered"));
  EXPECT_THAT(std::string(write.status.message()), testing::Not(HasSubstr("nothing was written")));
}

TEST_F(ClientRetryTest, WithoutDoubtAFailedWriteIsNotApplied) {
  cluster_.OnRequest([](const v1::Request&) { return Failure(kUnavailable, "no", v1::OUTCOME_NOT_APPLIED); });
  WriteResult write = client_.Put(key_, "v", "seen", Short());
  EXPECT_EQ(write.outcome, Outcome::kNotApplied);
  EXPECT_THAT(std::string(write.status.message()),
              HasSubstr(absl::StrCat("no (tried ", write.facts.attempts, " times)")));
}

// For example all nodes were just started: they say "recovering" for a while.
TEST_F(ClientRetryTest, ManyCallsOutlastARefusalByAllNodes) {
  std::atomic<bool> recovering = true;
  cluster_.OnRequest([&](const v1::Request&) {
    return recovering ? Failure(kUnavailable, "recovering", v1::OUTCOME_NOT_APPLIED) : Ok();
  });
  std::vector<std::future<WriteResult>> writes;
  for (int i = 0; i < 300; ++i) writes.push_back(client_.PutFuture(absl::StrCat("k", i), "v"));
  for (size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).AwaitRequests(900);
  recovering = false;
  for (auto& write : writes) EXPECT_TRUE(write.get().ok());
}

TEST_F(ClientRetryTest, ACallOutlastsAMomentWithoutAnyConnection) {
  for (size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).Stop();
  auto read = client_.GetFuture(key_);
  EXPECT_EQ(read.wait_for(milliseconds(300)), std::future_status::timeout);
  cluster_.node(1).StartAgain();
  EXPECT_TRUE(read.get().ok());
}

// A node with little memory: it takes a few calls in each moment, and refuses the others.
class ClientOverloadTest : public ClientRetryTest {
 protected:
  static constexpr int kRoom = 5;

  ClientOverloadTest() {
    cluster_.OnRequest([this](const v1::Request&) {
      std::lock_guard lock(mutex_);
      const auto now = std::chrono::steady_clock::now();
      if (now - moment_ > milliseconds(2)) {
        moment_ = now;
        taken_ = 0;
      }
      if (taken_++ < kRoom) return Ok();
      ++refused_;
      v1::Reply busy = Failure(kResourceExhausted, "too much in flight", v1::OUTCOME_NOT_APPLIED);
      busy.set_retry_after_ms(5);
      return busy;
    });
  }

  std::mutex mutex_;
  std::chrono::steady_clock::time_point moment_;
  int taken_ = 0;
  std::atomic<int> refused_ = 0;
};

TEST_F(ClientOverloadTest, PipelinedCallsSlowDownUntilTheyAreTaken) {
  std::vector<std::future<WriteResult>> writes;
  for (int i = 0; i < 300; ++i) writes.push_back(client_.PutFuture(absl::StrCat("k", i), std::string(10'000, 'v')));
  for (auto& write : writes) {
    const WriteResult result = write.get();
    EXPECT_TRUE(result.ok()) << result.status;
  }
  EXPECT_GT(refused_, 0);
}

TEST_F(ClientOverloadTest, ABatchSlowsDownUntilItIsTaken) {
  std::vector<PutItem> items;
  for (int i = 0; i < 300; ++i) items.push_back({absl::StrCat("k", i), std::string(10'000, 'v'), ""});
  for (const WriteResult& result : client_.BatchPut(std::move(items))) EXPECT_TRUE(result.ok()) << result.status;
  EXPECT_GT(refused_, 0);
}

TEST_F(ClientRetryTest, WhatTheCallerDidWrongIsNotTriedAgain) {
  for (int code : {3, 9, 10, 13}) {
    size_t before = cluster_.request_count();
    cluster_.OnRequest([code](const v1::Request&) { return Failure(code, "no"); });
    auto read = client_.Get(key_);
    EXPECT_EQ(static_cast<int>(read.status().code()), code);
    EXPECT_EQ(cluster_.request_count(), before + 1);
  }
}

TEST_F(ClientRetryTest, AnOverloadedNodeIsGivenTheTimeItAsksFor) {
  std::atomic<int> attempts{0};
  cluster_.OnRequest([&](const v1::Request&) {
    if (attempts++ > 0) return OkValue("v");
    v1::Reply busy = Failure(kResourceExhausted, "queue full", v1::OUTCOME_NOT_APPLIED);
    busy.set_retry_after_ms(150);
    return busy;
  });
  auto begun = std::chrono::steady_clock::now();
  EXPECT_TRUE(client_.Get(key_).ok());
  EXPECT_GE(Since(begun), milliseconds(150));
  EXPECT_EQ(attempts, 2);
}

TEST_F(ClientRetryTest, ANodeThatAsksForMoreTimeThanThereIsIsAskedAgainBeforeTheDeadline) {
  std::atomic<int> attempts{0};
  cluster_.OnRequest([&](const v1::Request&) {
    if (attempts++ > 0) return OkValue("v");
    v1::Reply busy = Failure(kResourceExhausted, "queue full", v1::OUTCOME_NOT_APPLIED);
    busy.set_retry_after_ms(60000);
    return busy;
  });
  CallOptions options;
  options.timeout = Millis(2000);
  EXPECT_TRUE(client_.Get(key_, options).ok());
  EXPECT_EQ(attempts, 2);
}

TEST_F(ClientRetryTest, ACallThatNobodyAnswersEndsAtItsDeadlineInDoubt) {
  cluster_.OnRequest([](const v1::Request&) { return std::nullopt; });
  CallOptions options;
  options.timeout = Millis(100);
  auto begun = std::chrono::steady_clock::now();
  WriteResult write = client_.Put(key_, "v", "", options);
  EXPECT_EQ(write.status.code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_EQ(write.outcome, Outcome::kUnknown);
  EXPECT_THAT(std::string(write.status.message()), HasSubstr(owner(0).address()));
  EXPECT_THAT(std::string(write.status.message()), testing::Not(HasSubstr("may have waited")));
  EXPECT_GE(Since(begun), milliseconds(99)) << "gRPC's timers count whole milliseconds";
  EXPECT_LT(Since(begun), milliseconds(5000));
}

// A node waits for a dead owner until shortly before the deadline. On a busy machine its report comes too late.
TEST_F(ClientRetryTest, ACallWithoutAnAnswerNamesTheOwnersThatAreNotConnected) {
  owner(0).Stop();
  ASSERT_TRUE(client_.Get(key_).ok());
  cluster_.OnRequest([](const v1::Request&) { return std::nullopt; });
  EXPECT_THAT(std::string(client_.Get(key_, Short()).status().message()),
              HasSubstr("before the deadline. It may have waited for n1, to which this client has no connection"));
}

TEST_F(ClientRetryTest, ASilentNodeIsGivenUpForTheOtherCallsToo) {
  owner(0).OnRequest([](const v1::Request&) { return std::nullopt; });
  auto patient = client_.GetFuture(key_);
  owner(0).AwaitRequests(1);
  CallOptions options;
  options.timeout = Millis(100);
  EXPECT_EQ(client_.Get(key_, options).status().code(), absl::StatusCode::kDeadlineExceeded);
  auto read = patient.get();
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->facts.attempts, 2);
}

TEST(ClientAloneTest, TheOnlyNodeIsToldSoAndKeepsTheCallUntilItAnswers) {
  FakeCluster cluster(2, 2);
  ClientOptions options;
  options.retry.patience = Millis(50);
  Client client = *Client::Connect(cluster.endpoints(), options);
  cluster.AwaitStreams();
  const std::string key = cluster.KeyOwnedBy(0);
  while (!client.Get(key).ok() || !cluster.node(0).requests().back().asks_others()) continue;
  cluster.node(1).Stop();
  while (cluster.node(0).requests().back().asks_others()) ASSERT_TRUE(client.Get(key).ok());
  const size_t before = cluster.node(0).requests().size();
  const auto begun = std::chrono::steady_clock::now();
  cluster.node(0).OnRequest([&](const v1::Request&) {
    while (Since(begun) < milliseconds(300)) std::this_thread::yield();
    return OkValue("v");
  });
  const auto read = client.Get(key);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->facts.attempts, 1);
  EXPECT_EQ(cluster.node(0).requests().size(), before + 1);
}

TEST_F(ClientRetryTest, AnAnswerAfterTheDeadlineHurtsNobody) {
  std::promise<void> go;
  auto gone = go.get_future().share();
  owner(0).OnRequest([gone](const v1::Request& request) {
    if (request.op() == v1::OP_GET) gone.wait();
    return Ok();
  });
  CallOptions options;
  options.timeout = Millis(50);
  EXPECT_FALSE(client_.Get(key_, options).ok());
  go.set_value();
  EXPECT_TRUE(client_.Put(key_, "v", "seen").ok());
}

TEST_F(ClientRetryTest, RetriesWaitWhenTheQuotaIsSpent) {
  ClientOptions options;
  options.retry.quota_tokens = 28;
  options.retry.backoff_base = options.retry.backoff_max = Millis(1);
  Client client = *Client::Connect(cluster_.endpoints(), options);
  cluster_.OnRequest([](const v1::Request&) { return Failure(kUnavailable, "no quorum", v1::OUTCOME_UNKNOWN); });
  const auto begun = std::chrono::steady_clock::now();
  EXPECT_FALSE(client.Put(key_, "v", "seen", Short()).ok());
  const auto refilled = static_cast<size_t>(Since(begun) / milliseconds(4) / options.retry.retry_cost);
  EXPECT_LE(cluster_.request_count(), 1 + 2 + refilled + 1);
  EXPECT_GE(cluster_.request_count(), 3u);
}

TEST_F(ClientRetryTest, WithAllNodesGoneTheErrorNamesThem) {
  for (size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).Stop();
  WriteResult write = client_.Put(key_, "v", "seen", Short());
  // The client may not have seen the end of a stream yet, and used it.
  if (write.outcome == Outcome::kUnknown) write = client_.Put(key_, "v", "seen", Short());
  EXPECT_EQ(write.status.code(), absl::StatusCode::kUnavailable);
  for (size_t i = 0; i < cluster_.size(); ++i) {
    EXPECT_THAT(std::string(write.status.message()), HasSubstr(cluster_.node(i).address()));
  }
}

}  // namespace client_retry_test
}  // namespace henge
