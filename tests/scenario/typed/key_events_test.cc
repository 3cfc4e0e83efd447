// Tests when the sequencer publishes the key events of a write.
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace key_events_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class KeyEventsScenario : public DispatcherScene {
 protected:
  void SetUp() override {
    DispatcherScene::SetUp();
    events_ = RecordKeyEvents("KA");
    ASSERT_EQ(Do(owners_[0], {"EXISTS", "k"}), ":0\r\n");
    scene_.Run(seconds(1));
  }

  std::shared_ptr<std::vector<std::string>> events_;
};

TEST_F(KeyEventsScenario, AWriteThatIsReplicatedAfterItsAttemptTimedOutHasOneEvent) {
  const Pending reply = Send(other_, {.commands = {{"INCR", "k"}}});
  for (const int owner : {owners_[1], owners_[2]}) {
    scene_.Cut(owner, owners_[0]);
    scene_.Cut(other_, owner);
  }
  scene_.Run(milliseconds(600));
  EXPECT_THAT(*events_, IsEmpty());
  for (const int owner : {owners_[1], owners_[2]}) {
    scene_.network().Mend(static_cast<HostId>(owner), static_cast<HostId>(owners_[0]));
  }
  EXPECT_THAT(Await(reply).replies, ElementsAre(":1\r\n"));
  scene_.Run(seconds(3));
  EXPECT_THAT(*events_, ElementsAre("__keyspace@0__:k incrby"));
}

TEST_F(KeyEventsScenario, AWriteThatRunsAgainAtTheNextSequencerHasOneEvent) {
  for (const int owner : {owners_[1], owners_[2]}) scene_.CutBoth(owners_[0], owner);
  EXPECT_EQ(Do(other_, {"INCR", "k"}), ":1\r\n");
  EXPECT_EQ(scene_.Count("JobLost"), 1);
  scene_.Heal();
  scene_.Run(seconds(5));
  EXPECT_THAT(*events_, ElementsAre("__keyspace@0__:k incrby"));
}

TEST_F(KeyEventsScenario, APushComesBeforeThePopsOfItsWaiters) {
  constexpr size_t kWaiters = 40;
  CommandWords push = {"RPUSH", "k", "rest"};
  for (size_t i = 0; i < kWaiters; ++i) {
    Block(other_, {"BLPOP", "k", "0"});
    push.push_back(absl::StrCat(i));
  }
  Do(other_, push);
  scene_.Run(seconds(1));
  std::vector<std::string> wanted(1 + kWaiters, "__keyspace@0__:k lpop");
  wanted.front() = "__keyspace@0__:k rpush";
  EXPECT_EQ(*events_, wanted);
}

TEST_F(KeyEventsScenario, KeysThatExpireTogetherHaveTheirEventsAtOnce) {
  constexpr size_t kKeys = 1500;
  const int64_t expires_at_ms = scene_.WallMs() + 3000;
  Do(owners_[0], {"EVAL", "for i = 1, ARGV[1] do redis.call('SET', i, 1, 'PXAT', ARGV[2]) end", "0",
                  absl::StrCat(kKeys), absl::StrCat(expires_at_ms)});
  scene_.Run(milliseconds(expires_at_ms - 100 - scene_.WallMs()));
  events_->clear();
  scene_.Run(milliseconds(300));
  EXPECT_THAT(*events_, ::testing::AllOf(::testing::SizeIs(kKeys), ::testing::Each(::testing::EndsWith("expired"))));
}

TEST_F(KeyEventsScenario, AnExpiryWhoseBatchCountsThoughItWasGivenUpHasOneEvent) {
  Do(owners_[0], {"SET", "k", "v", "PX", "100"});
  scene_.Run(milliseconds(50));
  events_->clear();
  for (const int owner : {owners_[1], owners_[2]}) scene_.Cut(owner, owners_[0]);
  scene_.Run(seconds(4));
  scene_.Heal();
  scene_.Run(seconds(30));
  EXPECT_THAT(*events_, ElementsAre("__keyspace@0__:k expired"));
}

TEST_F(KeyEventsScenario, AnExpiryWhoseBatchIsLostHasOneEventHoweverLateItsSequencerLearnsThat) {
  Do(owners_[0], {"SET", "k", "v", "PX", "100"});
  scene_.Run(milliseconds(50));
  events_->clear();
  scene_.Isolate(owners_[0]);
  for (int i = 0; i < 30; ++i) {
    scene_.Run(seconds(1));
    Do(owners_[1], {"DEL", "k"});
  }
  scene_.Heal();
  scene_.Run(seconds(30));
  EXPECT_THAT(*events_, ElementsAre("__keyspace@0__:k expired"));
}

TEST_F(KeyEventsScenario, ASequencerThatWakesUpHasNoEventForAKeyThatWasRenewed) {
  Do(owners_[0], {"SET", "k", "v", "EX", "5"});
  scene_.Run(milliseconds(50));
  scene_.node(owners_[0]).Pause();
  EXPECT_EQ(Do(owners_[1], {"PERSIST", "k"}), ":1\r\n");
  scene_.Run(seconds(6));
  events_->clear();
  scene_.node(owners_[0]).Resume();
  scene_.Run(seconds(30));
  EXPECT_THAT(*events_, IsEmpty());
}

class ReapedEventsScenario : public DispatcherScene {
 protected:
  ReapedEventsScenario() : DispatcherScene({.shards = 2, .reaping = {.interval = milliseconds(100)}}) {}
};

// After the clocks jump, the erasure of dead records finds the expired keys first, before their timers or the periodic
// scan for expired keys do.
TEST_F(ReapedEventsScenario, NoKeyIsErasedBeforeItsEvent) {
  const auto events = RecordKeyEvents("Ex");
  for (size_t key = 1; key <= 5; ++key) {
    Do(other_, {"SET", absl::StrCat(key), "v", "EX", "100"});
    scene_.Run(milliseconds(300));
    for (int node = 1; node <= scene_.size(); ++node) scene_.node(node).JumpClock(seconds(200));
    scene_.Run(seconds(5));
    EXPECT_EQ(events->size(), key);
    EXPECT_TRUE(scene_.node(owners_[0]).ReadRecord(StoredKey(*FindDatabase(State(1), 0), absl::StrCat(key))).empty());
  }
}

TEST_F(ReapedEventsScenario, OneReadMayMeetMoreExpiredBytesThanAJobMayChange) {
  const auto events = RecordKeyEvents("Ex");
  CommandWords exists = {"EXISTS"};
  for (int i = 0; i < 18; ++i) {
    Do(owners_[0], {"SET", exists.emplace_back(absl::StrCat(i)), std::string(1'000'000, 'v'), "EX", "100"});
  }
  for (int node = 1; node <= scene_.size(); ++node) scene_.node(node).JumpClock(seconds(100));
  EXPECT_EQ(Do(owners_[0], exists), ":0\r\n");
  scene_.Run(seconds(10));
  EXPECT_EQ(events->size(), 18U);
}

}  // namespace key_events_test
}  // namespace henge::sim
