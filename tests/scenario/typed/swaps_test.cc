// Tests the replacement of a bucket by a new one, as in a flush or a conversion, in situations that random faults
// seldom produce (T47, T48).
#include <chrono>
#include <string>

#include "absl/strings/str_cat.h"
#include "coordinator/dispatch/database_commands.h"
#include "coordinator/swaps/swap_driver.h"
#include "sequencer/model/swaps/swap_changes.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace swaps_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;

class SwapScenario : public DispatcherScene {
 protected:
  void Fill(uint64_t count) {
    CommandWords words = {"MSET"};
    for (uint64_t i = 0; i < count; ++i) words.insert(words.end(), {absl::StrCat("key", i), "v"});
    ASSERT_EQ(Do(1, words), "+OK\r\n");
    scene_.Run(seconds(1));
  }
  const Bucket& Database() { return *FindDatabase(State(owners_[1]), 0); }
  bool IsSpread() { return !Database().tablets.is_together(); }
  void Convert() {
    scene_.node(other_).node().OrderConversion({ConversionOrder::Action::kBegin, "redis-0"},
                                               [](const auto& report) { EXPECT_TRUE(report.ok()); });
  }
  bool AwaitPause() {
    return scene_.Until([this] { return IsPaused(State(owners_[1]), Database().id); }, kPatience);
  }
};

TEST_F(SwapScenario, T47AFlushSwapsOnlyIfAllMembersKnowItsPause) {
  Fill(CoordinatorOptions().flush_deletes_max + 1);
  const BucketId first = Database().id;
  scene_.Isolate(other_);
  EXPECT_EQ(Do(owners_[0], {"FLUSHDB"}), "+OK\r\n");
  EXPECT_EQ(Database().id, first);
  EXPECT_EQ(Do(owners_[1], {"KEYS", "*"}), "*0\r\n");
  scene_.Heal();
  scene_.Run(seconds(30));
  Fill(CoordinatorOptions().flush_deletes_max + 1);
  const Client waiting = Block(other_);
  EXPECT_EQ(Do(owners_[0], {"FLUSHDB"}), "+OK\r\n");
  EXPECT_NE(Database().id, first);
  EXPECT_EQ(Do(other_, {"KEYS", "*"}), "*0\r\n");
  EXPECT_EQ(Do(owners_[2], {"RPUSH", "q", "job"}), ":1\r\n");
  EXPECT_THAT(Await(waiting.reply).replies.at(0), HasSubstr("job"));
}

TEST_F(SwapScenario, T47APauseEndsWithoutItsLeader) {
  Fill(50);
  Convert();
  ASSERT_TRUE(AwaitPause());
  scene_.node(owners_[0]).Kill();
  EXPECT_EQ(Do(other_, {"INCR", "n"}), ":1\r\n");
  EXPECT_FALSE(IsSpread());
  scene_.Start(owners_[0]);
  ASSERT_TRUE(scene_.Until([this] { return IsSpread(); }, kPatience));
  EXPECT_EQ(Do(other_, {"INCR", "n"}), ":2\r\n");
  EXPECT_EQ(Do(other_, {"DBSIZE"}), ":51\r\n");
}

TEST_F(SwapScenario, T48WhatChangesDuringTheCopyIsCopiedAgain) {
  Fill(50);
  scene_.node(other_).Kill();
  scene_.Run(seconds(30));
  scene_.node(owners_[1])
      .node()
      .OrderConversion({ConversionOrder::Action::kBegin, "redis-0", "spread", "per-slot"}, [](const auto&) {});
  scene_.Run(seconds(10));
  ASSERT_FALSE(IsSpread());
  EXPECT_EQ(Do(owners_[2], {"DEL", "key1"}), ":1\r\n");
  EXPECT_EQ(Do(owners_[2], {"SET", "key2", "new"}), "+OK\r\n");
  const std::string cursor = ParseRespValue(Do(owners_[2], {"SCAN", "0", "COUNT", "20"}))->elements.at(0).text;
  scene_.Start(other_);
  ASSERT_TRUE(scene_.Until([this] { return IsSpread(); }, kPatience));
  EXPECT_EQ(Do(other_, {"MGET", "key1", "key2"}), "*2\r\n$-1\r\n$3\r\nnew\r\n");
  EXPECT_EQ(ParseRespValue(Do(other_, {"SCAN", cursor, "COUNT", "1000"}))->elements.at(1).elements.size(), 49U);
}

TEST_F(SwapScenario, T48AConversionWaitsForADiskThatRefusesItsCopy) {
  planned_alarm_ = "DiskClassChanged";
  Fill(50);
  scene_.node(other_).LeaveFree(kSimFreeBytesForWrites * 3 / 8);
  scene_.Run(seconds(15));
  scene_.node(owners_[1])
      .node()
      .OrderConversion({ConversionOrder::Action::kBegin, "redis-0", "spread", "per-slot"}, [](const auto&) {});
  scene_.Run(seconds(60));
  EXPECT_FALSE(IsSpread());
  scene_.node(other_).LeaveFree(kSimDiskBytes);
  ASSERT_TRUE(scene_.Until([this] { return IsSpread(); }, 4 * kPatience));
  EXPECT_EQ(Do(other_, {"DBSIZE"}), ":50\r\n");
}

TEST_F(SwapScenario, AScanOfTheSdkDoesNotSkipKeysAcrossTheSwitch) {
  Fill(300);
  std::string cursor;
  Node& node = scene_.node(1).node();
  node.Scan(*node.door().Admit({}, ScanQuery{.bucket = "redis-0", .bytes_max = 1000}),
            [&](const auto& page) { cursor = page->cursor; });
  Convert();
  ASSERT_TRUE(scene_.Until([this] { return IsSpread(); }, kPatience));
  scene_.Run(seconds(1));
  EXPECT_THAT(scene_.Scan(1, {.bucket = "redis-0", .cursor = cursor}).status().message(), HasSubstr("has been spread"));
  EXPECT_EQ(scene_.Scan(1, {.bucket = "redis-0"})->size(), 300U);
}

class LongJobScenario : public DispatcherScene {
 protected:
  // Sends a long script that increments "n", and returns while the script is running.
  Pending BeginLongIncrement() {
    constexpr char kScript[] =
        "local n = redis.call('get', 'n') redis.call('set', 'n', -1) for _ = 1, 2e7 do end "
        "redis.call('set', 'n', n + 1) return n + 1";
    EXPECT_EQ(Do(other_, {"SET", "n", "1"}), "+OK\r\n");
    const Pending reply = Send(other_, {.commands = {{"EVAL", kScript, "0"}}});
    EXPECT_TRUE(scene_.Until([this] { return scene_.Count("LongJobBegun") > 0; }, kPatience));
    return reply;
  }
};

TEST_F(LongJobScenario, T46NoOtherJobRunsInItsMiddle) {
  const Pending slow = BeginLongIncrement();
  EXPECT_EQ(Do(owners_[0], {"INCR", "n"}), ":3\r\n");
  EXPECT_EQ(Await(slow).replies.at(0), ":2\r\n");
}

TEST_F(LongJobScenario, T46ItRunsOnceIfItsSequencerDies) {
  const Pending slow = BeginLongIncrement();
  scene_.node(owners_[0]).Kill();
  EXPECT_EQ(Await(slow).replies.at(0), ":2\r\n");
  EXPECT_EQ(Do(other_, {"GET", "n"}), "$1\r\n2\r\n");
}

}  // namespace swaps_test
}  // namespace henge::sim
