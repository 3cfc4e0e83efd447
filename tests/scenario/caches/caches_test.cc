// Caches on whole nodes: in the situations that their rules are made for, and under random faults (I35).

#include "absl/strings/str_cat.h"
#include "tests/scenario/typed/dispatcher_scene.h"
#include "tests/sim/world.h"

namespace henge::sim {
namespace caches_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::StartsWith;

constexpr char kMiss[] = "$-1\r\n";
constexpr int kKeys = 60;

class CacheScenario : public DispatcherScene {
 protected:
  void SetUp() override {
    DispatcherScene::SetUp();
    Order({.name = "cache", .kind = "cache", .redis_db = 0, .max_memory_bytes = 1 << 20, .tablets = "per-slot"});
  }

  void Fill() {
    for (int i = 0; i < kKeys; ++i) ASSERT_EQ(Do(other_, {"SET", absl::StrCat(i), "v"}), "+OK\r\n");
    scene_.Run(milliseconds(100));
  }
  int Hits(int node) {
    int hits = 0;
    for (int i = 0; i < kKeys; ++i) hits += Do(node, {"GET", absl::StrCat(i)}) == "$1\r\nv\r\n" ? 1 : 0;
    return hits;
  }
  void Restart(int node) {
    if (scene_.node(node).running()) scene_.node(node).Kill();
    scene_.Start(node);
    scene_.Run(seconds(12));
  }

  const std::string key_ = tag_ + "k";
};

TEST_F(CacheScenario, StaysWarmWhileOneNodeAfterTheOtherRestarts) {
  Fill();
  for (int node = 1; node <= scene_.size(); ++node) {
    scene_.node(node).Kill();
    EXPECT_EQ(Hits(node % scene_.size() + 1), kKeys) << "without node " << node;
    Restart(node);
  }
}

TEST_F(CacheScenario, ARollingRestartKeepsTheKeysThatNobodyReads) {
  Fill();
  for (int i = 0; i < kKeys; ++i) Do(other_, {"HSET", key_, absl::StrCat(i), std::string(5000, 'v')});
  Do(other_, {"DEL", "0"});
  for (int node = 1; node <= scene_.size(); ++node) {
    scene_.node(node).Kill();
    scene_.Start(node);
    scene_.Run(milliseconds(10));
    EXPECT_TRUE(scene_.node(node).node().IsCopyingCaches());
    ASSERT_TRUE(scene_.Until([&] { return !scene_.node(node).node().IsCopyingCaches(); }, kPatience));
  }
  EXPECT_EQ(Hits(other_), kKeys - 1);
  EXPECT_EQ(Do(other_, {"HLEN", key_}), absl::StrCat(":", kKeys, "\r\n"));
}

TEST_F(CacheScenario, AnOwnerGetsTheKeysWhoseWritesItHasMissed) {
  for (const bool writes_on : {false, true}) {
    const std::string missed = absl::StrCat(key_, writes_on);
    Do(other_, {"SET", key_, "before"});
    scene_.Run(seconds(5));
    scene_.Isolate(owners_[2]);
    ASSERT_EQ(Do(other_, {"SET", missed, "v"}), "+OK\r\n");
    scene_.Run(seconds(15));
    scene_.Heal();
    for (int i = 0; i < 30; ++i) {
      if (writes_on) Do(other_, {"SET", key_, "after"});
      scene_.Run(milliseconds(500));
    }
    Restart(owners_[0]);
    EXPECT_EQ(Do(other_, {"GET", missed}), "$1\r\nv\r\n") << writes_on;
  }
}

TEST_F(CacheScenario, ACopyThatHadToSkipAnOwnerGoesOnOnceThatIsBack) {
  Do(other_, {"SET", key_, "v"});
  Do(other_, {"SET", tag_ + "last batch", "v"});
  scene_.Run(seconds(5));
  scene_.Isolate(owners_[1]);
  Restart(owners_[0]);
  EXPECT_EQ(Do(other_, {"GET", key_}), kMiss);
  scene_.Heal();
  scene_.Run(seconds(15));
  EXPECT_EQ(Do(other_, {"GET", key_}), "$1\r\nv\r\n");
}

TEST_F(CacheScenario, T25TheOnlyCopyThatIsLeftIsNoHit) {
  Do(other_, {"SET", key_, "old"});
  scene_.Run(milliseconds(100));
  scene_.Isolate(owners_[2]);
  ASSERT_EQ(Do(other_, {"SET", key_, "new"}), "+OK\r\n");
  scene_.node(owners_[0]).Kill();
  scene_.node(owners_[1]).Kill();
  scene_.Run(seconds(15));
  scene_.Heal();
  Restart(owners_[0]);
  Restart(owners_[1]);
  const CommandReply read = Call(owners_[2], {.commands = {{"GET", key_}}});
  EXPECT_TRUE(read.exclusive);
  EXPECT_EQ(read.replies[0], kMiss);
}

TEST_F(CacheScenario, T27AKeyThatLooksAbsentIsDeletedAllTheSame) {
  Do(other_, {"SET", key_, "old"});
  scene_.Run(seconds(12));
  Do(other_, {"SET", tag_ + "last batch", "v"});
  scene_.Run(milliseconds(100));
  scene_.Isolate(owners_[2]);
  Restart(owners_[0]);
  ASSERT_EQ(Do(owners_[0], {"DEL", key_}), ":0\r\n");
  scene_.node(owners_[0]).Kill();
  scene_.Heal();
  scene_.Run(seconds(12));
  const CommandReply read = Call(other_, {.commands = {{"GET", key_}}});
  EXPECT_TRUE(read.exclusive);
  EXPECT_EQ(read.replies[0], kMiss);
}

TEST_F(CacheScenario, T64AHolderThatHasMissedAPatchGetsAllPagesAgain) {
  for (int i = 0; i < kKeys; ++i) Do(other_, {"HSET", key_, absl::StrCat(i), std::string(5000, 'v')});
  scene_.Run(seconds(1));
  scene_.Isolate(owners_[1]);
  ASSERT_EQ(Do(other_, {"HSET", key_, "7", "missed"}), ":0\r\n");
  scene_.Run(seconds(15));
  scene_.Heal();
  scene_.Run(seconds(12));
  ASSERT_EQ(Do(other_, {"HSET", key_, "9", "taken"}), ":0\r\n");
  scene_.Run(seconds(1));
  scene_.node(owners_[0]).Kill();
  EXPECT_EQ(Do(owners_[1], {"HMGET", key_, "7", "9"}), "*2\r\n$6\r\nmissed\r\n$5\r\ntaken\r\n");
  EXPECT_EQ(Do(owners_[1], {"HLEN", key_}), absl::StrCat(":", kKeys, "\r\n"));
}

TEST_F(CacheScenario, WithoutAMajorityReadsMissAndWritesAreRefused) {
  Do(other_, {"SET", key_, "old"});
  for (const int inside : {owners_[0], other_}) {
    for (const int outside : {owners_[1], owners_[2], scene_.Others(tag_)[1]}) scene_.CutBoth(inside, outside);
  }
  EXPECT_EQ(Do(owners_[1], {"SET", key_, "new"}), "+OK\r\n");
  for (const int inside : {owners_[0], other_}) {
    EXPECT_EQ(Do(inside, {"GET", key_}), kMiss);
    EXPECT_THAT(Do(inside, {"SET", key_, "lost"}), StartsWith("-"));
  }
  scene_.Heal();
  scene_.Run(seconds(12));
  EXPECT_EQ(Do(owners_[0], {"GET", key_}), "$3\r\nnew\r\n");
}

TEST_F(CacheScenario, T8AnIncrementCountsOnceWhenItsSequencerDies) {
  for (int delay_us = 0; delay_us < 3000; delay_us += 500) {
    Do(other_, {"SET", key_, "10"});
    scene_.Run(milliseconds(100));
    const Pending sum = Send(other_, {.commands = {{"INCR", key_}}});
    scene_.Run(std::chrono::microseconds(delay_us));
    scene_.node(owners_[0]).Kill();
    EXPECT_EQ(Await(sum).replies[0], ":11\r\n") << delay_us;
    EXPECT_EQ(Do(other_, {"GET", key_}), "$2\r\n11\r\n") << delay_us;
    Restart(owners_[0]);
  }
}

TEST_F(CacheScenario, ListsAndFlushesKeysThatItsSequencerLacks) {
  Fill();
  Restart(owners_[0]);
  EXPECT_THAT(Do(other_, {"KEYS", "*"}), StartsWith(absl::StrCat("*", kKeys, "\r\n")));
  EXPECT_EQ(Do(other_, {"DBSIZE"}), absl::StrCat(":", kKeys, "\r\n"));
  Restart(owners_[1]);
  EXPECT_EQ(Do(other_, {"FLUSHDB"}), "+OK\r\n");
  scene_.node(owners_[1]).Kill();
  EXPECT_EQ(Hits(other_), 0);
}

// The restarted sequencer doesn't know that the two other owners still hold the key "hidden", so no listing of keys
// includes that key. A flush must delete it all the same.
TEST_F(CacheScenario, T27AFlushInATransactionOrScriptReachesKeysThatLookAbsent) {
  Order({.name = "one", .kind = "cache", .placement = "together", .redis_db = 1, .max_memory_bytes = 1 << 20});
  const std::vector<int> owners = scene_.Owners(std::string(PartitionTag(*FindDatabase(State(1), 1)->tablets.home())));
  for (const CommandWords& flush : {CommandWords{"FLUSHDB"}, {"EVAL", "return redis.call('flushdb')", "0"}}) {
    Do(owners[0], {"SET", "hidden", "old"}, 1);
    scene_.Run(seconds(12));
    Do(owners[0], {"SET", "last batch", "v"}, 1);
    scene_.Run(milliseconds(100));
    Restart(owners[0]);
    scene_.Isolate(owners[2]);
    Do(owners[0], {"MSET", "a", "1", "b", "2", "c", "3"}, 1);
    CommandRequest request{.database = 1, .transaction = true};
    request.commands = {flush, {"SET", "long", std::string(kValueBytesMax, 'v')}};
    EXPECT_THAT(Call(owners[0], request).replies[0], StartsWith("-OOM"));
    request.commands = {{"INCR", "a"}, flush, {"INCR", "b"}, {"DBSIZE"}};
    EXPECT_EQ(Call(owners[0], request).replies[0], "*4\r\n:2\r\n+OK\r\n:1\r\n:1\r\n");
    EXPECT_EQ(Do(owners[0], {"KEYS", "*"}, 1), "*1\r\n$1\r\nb\r\n");
    scene_.node(owners[0]).Kill();
    scene_.Heal();
    scene_.Run(seconds(12));
    const CommandReply read = Call(owners[1], {.database = 1, .commands = {{"GET", "hidden"}}});
    EXPECT_TRUE(read.exclusive);
    EXPECT_EQ(read.replies[0], kMiss);
    Restart(owners[0]);
  }
}

TEST_F(CacheScenario, EqualReadsOfOneTurnShareOneThatSeesAllEarlierWrites) {
  for (const char* value : {"a", "b"}) {
    Do(owners_[1], {"SET", key_, value});
    Do(other_, {"GET", key_});
    std::vector<Pending> reads(20);
    for (Pending& read : reads) read = Send(other_, {.commands = {{"GET", key_}}});
    for (const Pending& read : reads) EXPECT_EQ(Await(read).replies[0], absl::StrCat("$1\r\n", value, "\r\n"));
  }
  Node& node = scene_.node(other_).node();
  EXPECT_GE(node.shard(node.ShardOfPartition(PartitionOf(key_))).coordinator().figures().shared_reads, 20U);
}

TEST(CacheSeedsTest, CorrectClustersAreClean) {
  TypedCounts all;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    const RunResult result = RunWorld(WorldOptions::FromSeed(seed, Profile::kCaches));
    for (const Violation& v : result.violations) ADD_FAILURE() << seed << ": " << v.invariant << ": " << v.what;
    all.Add(result.typed);
  }
  EXPECT_GT(10 * all.hits, all.exclusive) << "a cache that always misses would pass";
}

TEST(CacheSeedsTest, ABugInEachRuleIsFound) {
  using enum PlantedBug;
  for (const PlantedBug bug :
       {kUnconfirmedReads, kMinorityHits, kLateBatches, kLocalDeletes, kLocalFlushes, kBlindPatches}) {
    bool found = false;
    // For the bug kUnconfirmedReads, only one seed in several hundred makes a replaced sequencer serve a stale read
    // that the checker can detect.
    const uint64_t first_seed = bug == kUnconfirmedReads ? 319 : 1;
    for (uint64_t seed = first_seed; seed < first_seed + 300 && !found; ++seed) {
      WorldOptions options = WorldOptions::FromSeed(seed, Profile::kCaches);
      if ((options.typed.cached_hashes > 0) != (bug == kBlindPatches)) continue;
      options.bug = bug;
      found =
          options.replicas > 2 && std::ranges::count(RunWorld(options).violations, "I35", &Violation::invariant) > 0;
    }
    EXPECT_TRUE(found) << static_cast<int>(bug);
  }
}

}  // namespace caches_test
}  // namespace henge::sim
