// Two databases exchange their numbers, while members fail and commands are under way (T63).
#include <chrono>
#include <string>
#include <vector>

#include "core/runtime/task_scope.h"
#include "sequencer/model/swaps/swap_changes.h"
#include "sequencer/sequencer.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace swapdb_test {

using std::chrono::seconds;
using ::testing::HasSubstr;

constexpr char kOk[] = "+OK\r\n";

class SwapDbScenario : public DispatcherScene {
 protected:
  void SetUp() override {
    DispatcherScene::SetUp();
    ASSERT_EQ(Do(other_, {"SET", "zero", "v"}, 0), kOk);
    ASSERT_EQ(Do(other_, {"RPUSH", "q", "job"}, 1), ":1\r\n");
    scene_.Run(seconds(1));
  }
  Pending BeginSwap(int node) { return Send(node, {.commands = {{"SWAPDB", "0", "1"}}}); }
  bool AwaitPause(int node) {
    return scene_.Until([this, node] { return IsPaused(State(node), FindDatabase(State(node), 0)->id); }, kPatience);
  }
  void ExpectFirstBucketAs(int number) {
    for (const int node : owners_) {
      EXPECT_EQ(Do(node, {"EXISTS", "zero"}, number), ":1\r\n");
      EXPECT_EQ(Do(node, {"EXISTS", "zero"}, 1 - number), ":0\r\n");
    }
  }
};

TEST_F(SwapDbScenario, T63CommandsThatMeetThePauseGoOnInTheNewBucket) {
  const Client waiting = Block(other_);
  const Pending swap = BeginSwap(owners_[1]);
  ASSERT_TRUE(AwaitPause(owners_[0]));
  EXPECT_EQ(Do(owners_[0], {"SET", "late", "v"}), kOk);
  EXPECT_EQ(Await(swap).replies.at(0), kOk);
  ExpectFirstBucketAs(1);
  EXPECT_EQ(Do(other_, {"EXISTS", "late"}), ":1\r\n");
  EXPECT_THAT(Await(waiting.reply).replies.at(0), HasSubstr("job"));
}

TEST_F(SwapDbScenario, T63AMemberThatMissesThePauseStopsIt) {
  scene_.Isolate(other_);
  const CommandReply reply = Await(BeginSwap(owners_[1]));
  EXPECT_THAT(reply.replies.at(0), HasSubstr("needs all members"));
  EXPECT_FALSE(reply.in_doubt);
  ExpectFirstBucketAs(0);
}

TEST_F(SwapDbScenario, T63BothPausesEndWithoutTheirLeader) {
  BeginSwap(other_);
  ASSERT_TRUE(AwaitPause(other_));
  scene_.node(other_).Kill();
  scene_.Run(seconds(15));
  ExpectFirstBucketAs(0);
}

TEST_F(SwapDbScenario, T63EachOfSeveralAtOnceCountsOnce) {
  const std::vector<Pending> swaps = {BeginSwap(1), BeginSwap(2), BeginSwap(3)};
  for (const Pending& swap : swaps) EXPECT_EQ(Await(swap).replies.at(0), kOk);
  EXPECT_EQ(FindDatabase(State(1), 0)->exchange, 3U);
  ExpectFirstBucketAs(1);
}

TEST_F(SwapDbScenario, T63ASequencerRunsNoJobWithAFormerNumber) {
  const auto call = std::make_shared<SequencedCall>();
  call->request = {.op = ClientOp::kQuery, .bucket = "redis-0", .key = tag_};
  call->job = {.databases = {{0, FindDatabase(State(1), 0)->id, Role::kRead}},
               .commands = {CommandWords{"get", "zero"}}};
  ASSERT_EQ(Await(BeginSwap(other_)).replies.at(0), kOk);
  Node& node = scene_.node(owners_[0]).node();
  Shard& shard = node.shard(node.ShardOfPartition(HomeOfBucket("redis-0")));
  call->key = {HomeOfBucket("redis-0"), call->job.databases[0].bucket, tag_};
  call->typed = true;
  call->deadline = shard.now() + seconds(1);
  TaskScope tasks;
  tasks.Spawn(shard.sequencer().Serve(call));
  scene_.Run(seconds(2));
  EXPECT_EQ(call->reply.result.need, JobResult::Need::kSuccessor);
}

TEST_F(SwapDbScenario, AnExpiryIsPublishedUnderTheNewNumber) {
  const auto events = RecordKeyEvents("Ex");
  ASSERT_EQ(Do(other_, {"EXPIRE", "zero", "2"}), ":1\r\n");
  ASSERT_EQ(Do(other_, {"SWAPDB", "0", "7"}), kOk);
  scene_.Run(seconds(3));
  EXPECT_THAT(*events, ::testing::ElementsAre("__keyevent@7__:expired zero"));
}

}  // namespace swapdb_test
}  // namespace henge::sim
