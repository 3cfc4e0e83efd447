#include "client/src/calls/recent_latency.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <thread>

#include "client/src/calls/steady_time.h"
#include "henge/client.h"
#include "henge/v1/client.pb.h"
#include "tests/unit/client/fake_node.h"

namespace henge::sdk {
namespace recent_latency_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

class RecentLatencyTest : public testing::Test {
 protected:
  // Reports consecutive answers of `node`, each with the latency `took`, until `span` has passed.
  void Answer(RecentLatency& node, SteadyDuration took, SteadyDuration span = seconds(1)) {
    for (const SteadyTime end = now_ + span; now_ < end;) node.NoteAnswer(took, now_ += took);
  }
  int CountTrials(int calls, SteadyDuration pause) {
    int trials = 0;
    for (int call = 0; call < calls; ++call) trials += one_.TakeTrial(now_ += pause) ? 1 : 0;
    return trials;
  }
  bool IsAvoided() const { return one_.IsMuchSlowerThan(other_, now_); }

  SteadyTime now_{std::chrono::hours(1)};
  RecentLatency one_;
  RecentLatency other_;
};

TEST_F(RecentLatencyTest, P61_AFarNodeIsAvoidedWithinASecondAndClearedByOneAnswer) {
  Answer(other_, milliseconds(1));
  Answer(one_, milliseconds(1));
  Answer(one_, milliseconds(200), milliseconds(800));
  EXPECT_TRUE(IsAvoided());
  one_.NoteAnswer(milliseconds(1), now_);
  EXPECT_FALSE(IsAvoided());
}

TEST_F(RecentLatencyTest, P61_SimilarNodesKeepTheirShares) {
  Answer(other_, std::chrono::microseconds(500));
  Answer(one_, milliseconds(5));
  EXPECT_FALSE(IsAvoided());
  Answer(other_, milliseconds(80));
  Answer(one_, milliseconds(150));
  EXPECT_FALSE(IsAvoided());
}

TEST_F(RecentLatencyTest, P61_OnABusyMachineAnOrdinaryTrialClearsANode) {
  for (int round = 0; round < 50; ++round) {
    for (const int took : {1, 10, 20, 30}) other_.NoteAnswer(milliseconds(took), now_ += milliseconds(took));
  }
  Answer(one_, milliseconds(200));
  other_.NoteAnswer(seconds(1), now_);
  EXPECT_TRUE(IsAvoided());
  one_.NoteAnswer(milliseconds(20), now_);
  EXPECT_FALSE(IsAvoided());
}

TEST_F(RecentLatencyTest, SlowCallsAmongQuickOnesDoNotCount) {
  for (int round = 0; round < 20; ++round) {
    one_.NoteAnswer(milliseconds(1), now_ += milliseconds(1));
    one_.NoteAnswer(seconds(1), now_ += seconds(1));
    EXPECT_TRUE(one_.IsQuick());
  }
}

TEST_F(RecentLatencyTest, ANodeOfWhichNothingRecentIsKnownIsWorthACall) {
  Answer(one_, milliseconds(100));
  EXPECT_TRUE(IsAvoided());
  Answer(other_, milliseconds(100));
  EXPECT_FALSE(IsAvoided());
  Answer(one_, milliseconds(100), RecentLatency::kMemory);
  EXPECT_TRUE(IsAvoided());
  one_.Forget();
  EXPECT_FALSE(IsAvoided());
}

TEST_F(RecentLatencyTest, TrialsAreRareForBusyAndForIdleClients) {
  Answer(one_, milliseconds(100));
  EXPECT_EQ(CountTrials(10'000, milliseconds(1)), 10);
  EXPECT_EQ(CountTrials(320, seconds(1)), 10);
}

// The parameter is endpoints_only. With that option the client knows its nodes by other names, as it would behind
// forwarded ports.
class SlowNodeTest : public testing::TestWithParam<bool> {};

TEST_P(SlowNodeTest, P61_ASlowOwnerKeepsOnlyConditionalWritesUntilItIsQuickAgain) {
  constexpr milliseconds kDistance(100);
  std::atomic<bool> is_far = true;
  FakeCluster cluster(3);
  const std::string key = cluster.KeyOwnedBy(0);
  std::string endpoints = cluster.endpoints();
  for (size_t at = 0; GetParam() && (at = endpoints.find("127.0.0.1", at)) != std::string::npos;) {
    endpoints.replace(at, std::string("127.0.0.1").size(), "localhost");
  }
  ClientOptions options;
  options.endpoints_only = GetParam();
  options.retry.patience = Millis(0);
  auto client = Client::Connect(endpoints, options);
  ASSERT_TRUE(client.ok()) << client.status();
  cluster.AwaitStreams();
  // Makes a call, and returns the node that received it. The client must have all its connections.
  const auto node_of = [&](const auto& call) -> FakeNode* {
    const size_t before[] = {cluster.node(0).requests().size(), cluster.node(1).requests().size()};
    EXPECT_TRUE(call().ok());
    if (cluster.node(0).requests().size() > before[0]) return &cluster.node(0);
    return &cluster.node(cluster.node(1).requests().size() > before[1] ? 1 : 2);
  };
  const auto get = [&] { return client->Get(key); };
  FakeNode* const slow = node_of(get);
  slow->OnRequest([&](const v1::Request&) -> std::optional<v1::Reply> {
    if (is_far) std::this_thread::sleep_for(kDistance);
    return Ok();
  });
  // The test goes on with a new client, which has never had a quick answer from the slow node.
  client = Client::Connect(endpoints, options);
  ASSERT_TRUE(client.ok()) << client.status();
  while (node_of(get) != slow) continue;
  int calls = 0;
  while (node_of(get) == slow) ASSERT_LT(++calls, 50);

  const auto change = [](const ReadResult&) { return Change::Write("v"); };
  CallOptions in_ten_seconds;
  in_ten_seconds.timeout = seconds(10);
  EXPECT_TRUE(client->Update(key, change, nullptr, in_ten_seconds).ok());
  const v1::Request write = slow->requests().back();
  EXPECT_TRUE(write.if_unchanged());
  EXPECT_LE(std::chrono::microseconds(write.budget_us()), seconds(10) - kDistance) << "the answer must come back";

  is_far = false;
  // The client never sends two calls in a row just to test a slow node, so five calls in a row show that it trusts the
  // node again.
  for (int in_a_row = 0; in_a_row < 5;) in_a_row = node_of(get) == slow ? in_a_row + 1 : 0;
}

INSTANTIATE_TEST_SUITE_P(EndpointsOnly, SlowNodeTest, testing::Bool());

}  // namespace recent_latency_test
}  // namespace henge::sdk
