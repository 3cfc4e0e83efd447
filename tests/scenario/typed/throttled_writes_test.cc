// Tests how clients of Redis and versioned buckets experience the write throttle, which slows writers until the erasure
// of tombstones has caught up.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace throttled_writes_test {

using std::chrono::milliseconds;

class ThrottledWritesScenario : public DispatcherScene {
 protected:
  void SetUp() override {
    DispatcherScene::SetUp();
    Order({.name = "redis-0", .kind = "typed", .redis_db = 0});
    ASSERT_EQ(Do(1, {"SET", "k", "0"}), "+OK\r\n");
  }

  // Gives the bucket the lowest write rate on all nodes. Each shard's throttle is then charged with `written` single
  // writes, all at this instant.
  void Throttle(const std::string& bucket, uint64_t written = 0) {
    WriteThrottle throttle;
    for (uint64_t dead = 1'000'000; !throttle.rate().has_value(); ++dead) {
      throttle.Take(1, MonotonicTime());
      throttle.NoteCounts({dead, dead, dead});
    }
    ASSERT_EQ(throttle.rate(), WriteThrottle::kRateMin);
    const BucketId id = State(1).FindBucket(bucket)->id;
    for (int node = 1; node <= scene_.size(); ++node) {
      WriteThrottle own = throttle;
      for (uint64_t i = 0; i < written; ++i) own.Take(1, scene_.node(node).clock().Now());
      scene_.node(node).OnEachShard([id, own](Shard& shard) { shard.reap_books().throttles[id] = own; });
    }
    scene_.Run(milliseconds(1));
  }
  Duration TimeOf(const std::vector<CommandWords>& commands, const std::string& last_reply) {
    const SimTime begun = scene_.scheduler().now();
    const CommandReply reply = Call(1, {.commands = commands});
    EXPECT_EQ(reply.replies.size(), commands.size());
    EXPECT_EQ(reply.replies.back(), last_reply);
    return scene_.scheduler().now() - begun;
  }
};

TEST_F(ThrottledWritesScenario, AWriterWaitsForEachOfItsKeysAndAReaderDoesNot) {
  CommandWords many = {"MSET"};
  for (int i = 0; i < 400; ++i) many.insert(many.end(), {absl::StrCat("key", i), "v"});
  EXPECT_LT(TimeOf({many}, "+OK\r\n"), milliseconds(200));
  Throttle("redis-0");
  EXPECT_GE(TimeOf({many}, "+OK\r\n"), milliseconds(400));
  Throttle("redis-0", /*written=*/10'000);
  EXPECT_LT(TimeOf({{"GET", "k"}}, "$1\r\n0\r\n"), milliseconds(200));
  EXPECT_LT(TimeOf({{"EVAL", "return redis.call('GET', KEYS[1])", "1", "k"}}, "$1\r\n0\r\n"), milliseconds(200));
}

TEST_F(ThrottledWritesScenario, TheMetricsNameTheBucketAndItsLimit) {
  Throttle("redis-0");
  FigureList figures;
  scene_.node(1).OnEachShard([&figures](Shard& shard) { figures = shard.Figures().figures; });
  scene_.Run(milliseconds(1));
  EXPECT_EQ(figures.Of("henge_reaping_write_limit", "redis-0"), WriteThrottle::kRateMin);
  EXPECT_EQ(figures.Of("henge_reaping_write_limit", "default"), 0U);
}

TEST_F(ThrottledWritesScenario, ARefusedCommandIsRepeatedAndRunsOnce) {
  Throttle("redis-0", /*written=*/3000);
  const Pending increment = Send(1, {.commands = {{"INCR", "k"}}});
  scene_.Run(milliseconds(500));
  EXPECT_EQ(Do(2, {"GET", "k"}), "$1\r\n0\r\n");
  EXPECT_EQ(Await(increment).replies, std::vector<std::string>{":1\r\n"});
}

TEST_F(ThrottledWritesScenario, AVersionedBucketRefusesOnlyWritesThatLeaveSomethingToReap) {
  const int owner = scene_.Owners("v")[0];
  Throttle("default", /*written=*/3000);
  const ClientReply put = scene_.Put(owner, "v", "lasting");
  ASSERT_EQ(put.status, absl::OkStatus());
  const ClientReply expiring = scene_.Put(owner, "v", "brief", {.expires_at_ms = scene_.WallMs() + 5000});
  EXPECT_EQ(expiring.status, ThrottledError());
  const ClientReply refused = scene_.Delete(owner, "v", {.context = put.context});
  EXPECT_EQ(refused.status, ThrottledError());
  EXPECT_EQ(refused.outcome, MutationOutcome::kNotApplied);
  EXPECT_EQ(scene_.Get(owner, "v").values, std::vector<std::string>{"lasting"});
  scene_.Run(milliseconds(refused.retry_after_ms));
  EXPECT_EQ(scene_.Delete(owner, "v", {.context = put.context}).status, absl::OkStatus());
}

}  // namespace throttled_writes_test
}  // namespace henge::sim
