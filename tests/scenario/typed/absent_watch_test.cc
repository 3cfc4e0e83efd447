// Tests WATCH of an absent key. The transaction must abort after a write to the key, even if no record of that write is
// left, and must not abort for any other reason.
#include <chrono>
#include <string>

#include "absl/strings/str_cat.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace absent_watch_test {

class AbsentWatchScenario : public DispatcherScene {
 protected:
  AbsentWatchScenario() : DispatcherScene({.shards = 2, .reaping = {.interval = std::chrono::seconds(2)}}) {}

  int64_t Watch() { return ParseRespValue(Do(other_, {"WATCH", "k"}))->integer; }
  bool Stands(int64_t version) {
    const CommandReply reply =
        Call(other_, {.commands = {{"INCR", "{k}n"}}, .transaction = true, .watched = {KeyVersion{0, "k", version}}});
    EXPECT_EQ(reply.status, absl::OkStatus());
    return reply.replies.at(0).starts_with("*1");
  }
  void SetAndDelete() {
    ASSERT_EQ(Do(other_, {"SET", "k", "v"}), "+OK\r\n");
    ASSERT_EQ(Do(other_, {"DEL", "k"}), ":1\r\n");
  }
  // Waits until the record of "k" is erased. It polls with WatchUse::kVersion, which gives version 0 for an erased key.
  // An ordinary WATCH doesn't reveal the erasure.
  void AwaitErasure() {
    const CommandRequest plain{.commands = {{"WATCH", "k"}}, .watch_use = WatchUse::kVersion};
    for (int i = 0; i < 60 && Call(other_, plain).replies.at(0) != ":0\r\n"; ++i) scene_.Run(std::chrono::seconds(2));
    ASSERT_EQ(Call(other_, plain).replies.at(0), ":0\r\n");
  }
};

TEST_F(AbsentWatchScenario, AnErasedTombstoneHidesNoWrite) {
  const int64_t before = Watch();
  SetAndDelete();
  const int64_t between = Watch();
  AwaitErasure();
  const int64_t after = Watch();
  EXPECT_FALSE(Stands(before));
  EXPECT_TRUE(Stands(between));
  EXPECT_TRUE(Stands(after));
}

TEST_F(AbsentWatchScenario, AnotherSequencerJudgesByTheRecords) {
  const int64_t version = Watch();
  scene_.node(owners_[0]).Kill();
  EXPECT_TRUE(Stands(version));
  SetAndDelete();
  scene_.Start(owners_[0]);
  AwaitErasure();
  EXPECT_FALSE(Stands(version));
}

TEST_F(AbsentWatchScenario, AFlushThatSwapsTheBucketHidesNoWrite) {
  const int64_t version = Watch();
  const BucketId before = FindDatabase(State(other_), 0)->id;
  CommandWords many = {"MSET", "k", "v"};
  for (int i = 0; i < 2100; ++i) many.insert(many.end(), {absl::StrCat(i), "v"});
  ASSERT_EQ(Do(other_, many), "+OK\r\n");
  ASSERT_EQ(Do(other_, {"FLUSHDB"}), "+OK\r\n");
  ASSERT_NE(FindDatabase(State(other_), 0)->id, before);
  EXPECT_FALSE(Stands(version));
  EXPECT_TRUE(Stands(Watch()));
}

TEST_F(AbsentWatchScenario, AnExchangeOfDatabasesHidesNoWrite) {
  const int64_t version = Watch();
  for (const CommandWords& words : {CommandWords{"SWAPDB", "0", "1"}, {"SET", "k", "v"}, {"SWAPDB", "0", "1"}})
    ASSERT_EQ(Do(other_, words), "+OK\r\n");
  EXPECT_FALSE(Stands(version));
  EXPECT_TRUE(Stands(Watch()));
}

TEST_F(AbsentWatchScenario, ACacheNoticesThoughItHasNoTombstones) {
  Order({.name = "cache", .kind = "cache", .redis_db = 0, .max_memory_bytes = 1 << 20});
  const int64_t before = Watch();
  EXPECT_TRUE(Stands(before));
  SetAndDelete();
  const int64_t after = Watch();
  EXPECT_EQ(Do(other_, {"DEL", "k"}), ":0\r\n");
  EXPECT_FALSE(Stands(before));
  EXPECT_TRUE(Stands(after));
}

}  // namespace absent_watch_test
}  // namespace henge::sim
