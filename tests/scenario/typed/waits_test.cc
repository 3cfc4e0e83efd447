// Counts the rounds for which calls wait. The links are so slow that a round trip dwarfs all other simulated times.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim::waits_test {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kRoundTrip = milliseconds(20);

SceneOptions SlowLinks() {
  SceneOptions options;
  options.link.delay_min = kRoundTrip / 2;
  options.link.delay_mean = microseconds(1);
  return options;
}

class WaitsScenario : public DispatcherScene {
 protected:
  WaitsScenario() : DispatcherScene(SlowLinks()) {}

  void SetUp() override {
    DispatcherScene::SetUp();
    for (int i = 0; i < kClients; ++i) ASSERT_EQ(Do(sequencer_, {"SET", absl::StrCat(i), "v"}), "+OK\r\n");
    scene_.Run(seconds(1));
  }

  Node& node() { return scene_.node(sequencer_).node(); }
  SimTime now() { return scene_.scheduler().now(); }
  uint64_t batches() { return node().shard(0).sequencer().metrics().batches; }

  // Runs a client that sends `count` writes, each one `pause` after the reply to the one before.
  void WriteInTurn(int client, int count, Duration pause) {
    if (count == 0) {
      ++finished_;
      return;
    }
    CommandRequest request{.commands = {{"SET", absl::StrCat(client), "v"}}};
    node().Serve(*node().door().Admit({"test", ""}, std::move(request)), [=, this](const CommandReply& reply) {
      EXPECT_THAT(reply.replies, ::testing::ElementsAre("+OK\r\n"));
      scene_.scheduler().After(pause, [=, this] { WriteInTurn(client, count - 1, pause); });
    });
  }

  static constexpr int kClients = 16;
  const int sequencer_ = owners_[0];
  int finished_ = 0;
};

// The first client is one round ahead. Without a wait, it and the others would take turns for good.
TEST_F(WaitsScenario, ClientsThatComeBackAtOnceShareOneBatch) {
  constexpr int kWrites = 20;
  const uint64_t before = batches();
  WriteInTurn(0, kWrites, microseconds(5));
  scene_.Run(kRoundTrip / 2);
  for (int i = 1; i < kClients; ++i) WriteInTurn(i, kWrites, microseconds(5 * i));
  ASSERT_TRUE(scene_.Until([this] { return finished_ == kClients; }, kPatience));
  EXPECT_LE(batches() - before, kWrites + 3U);
}

TEST_F(WaitsScenario, ABatchDoesNotWaitForClientsThatStayAway) {
  for (int i = 1; i < kClients; ++i) WriteInTurn(i, 1, Duration{0});
  scene_.Run(kRoundTrip / 2);
  const Pending late = Send(sequencer_, {.commands = {{"SET", "0", "v"}}});
  const uint64_t before = batches();
  ASSERT_TRUE(scene_.Until([this] { return finished_ > 0; }, kPatience));
  EXPECT_TRUE(scene_.Until([&] { return batches() > before; }, microseconds(500)));
  EXPECT_EQ(Await(late).replies.at(0), "+OK\r\n");
}

TEST_F(WaitsScenario, AReadWaitsForNoSyncOfAnotherKey) {
  for (int i = 0; i < 10; ++i) {
    Pending write, read;
    node().executor(0).Post([&] {
      write = Send(sequencer_, {.commands = {{"SET", "0", "w"}}});
      read = Send(sequencer_, {.commands = {{"GET", "1"}, {"GET", "2"}}});
    });
    ASSERT_TRUE(scene_.Until([&] { return read != nullptr && read->has_value(); }, kPatience));
    EXPECT_FALSE(write->has_value());
    scene_.Run(seconds(1));
  }
}

// One round commits the write, and one confirms the watcher's read.
TEST_F(WaitsScenario, AWatcherDoesNotWaitUntilTheBatchIsApplied) {
  const WatcherId id = *node().OpenWatch(*node().door().Admit({}, WatchQuery{.bucket = "redis-0", .key = "0"}), [] {});
  const auto has_news = [&] { return !node().NextOfWatch(id, kValueBytesMax).value_or(WatchNews()).changes.empty(); };
  ASSERT_TRUE(scene_.Until(has_news, kPatience));
  scene_.Run(seconds(1));
  Send(sequencer_, {.commands = {{"SET", "0", "new"}}});
  EXPECT_TRUE(scene_.Until(has_news, 5 * kRoundTrip / 2));
  node().CloseWatch(id);
}

TEST_F(WaitsScenario, OneWriteReleasesALockAndGrantsItToTheFirstWaiter) {
  const auto create = [](const ClusterState& state) { return CreateBucket(state, "locks", ConflictPolicy::kNone, {}); };
  ASSERT_EQ(scene_.Change(1, create), absl::OkStatus());
  scene_.Run(seconds(5));
  const int owner = scene_.Owners("lock")[0];
  const auto request_of = [this](ClientOp op, uint64_t holder) {
    ClientRequest request = scene_.RequestOf(op, "lock", "", {.bucket = "locks"});
    request.holder = holder;
    request.wait = op == ClientOp::kLock;
    request.ttl_ms = op == ClientOp::kLock ? 9000 : 0;
    return request;
  };
  const ClientReply first = scene_.Call(owner, request_of(ClientOp::kLock, 1), seconds(4));
  ASSERT_EQ(first.status, absl::OkStatus());
  scene_.scheduler().After(milliseconds(200), [&] { scene_.Send(owner, request_of(ClientOp::kLock, 3)); });
  scene_.scheduler().After(milliseconds(500), [&] { scene_.Send(owner, request_of(ClientOp::kUnlock, 1)); });
  const SimTime released = now() + milliseconds(500);
  const ClientReply second = scene_.Call(owner, request_of(ClientOp::kLock, 2), seconds(4));
  ASSERT_EQ(second.status, absl::OkStatus());
  EXPECT_GT(second.version, first.version);
  // The client's own link takes one round trip, and the write another.
  EXPECT_GT(now() - released, 2 * kRoundTrip);
  EXPECT_LT(now() - released, 5 * kRoundTrip / 2);
}

}  // namespace henge::sim::waits_test
