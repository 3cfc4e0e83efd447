// Tests buckets with tablets on whole nodes, and conversions between one partition, tablets and a partition per slot
// (T48, T55, T56).
#include <chrono>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "sequencer/model/swaps/swap_changes.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace tablets_test {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;
using Keys = std::set<std::string>;

constexpr char kOk[] = "+OK\r\n";

std::string Bulk(const std::string& text) { return absl::StrCat("$", text.size(), "\r\n", text, "\r\n"); }

class TabletScenario : public DispatcherScene {
 protected:
  explicit TabletScenario(const SceneOptions& options = {.nodes = 4, .shards = 2}) : DispatcherScene(options) {}

  void Create(const char* tablets) { Order({.name = "wide", .kind = "typed", .redis_db = 0, .tablets = tablets}); }
  const Bucket& Database() { return *FindDatabase(State(1), 0); }

  // Writes `count` keys and returns them. Each value is its key followed by `padding`.
  Keys Fill(int count, const std::string& prefix = "key", const std::string& padding = "") {
    Keys keys;
    CommandWords words = {"MSET"};
    for (int i = 0; i < count; ++i) keys.insert(absl::StrCat(prefix, i));
    for (const std::string& key : keys) words.insert(words.end(), {key, key + padding});
    EXPECT_EQ(Do(1, words), kOk);
    return keys;
  }

  // Begins to convert the bucket "wide" to `tablets`. An empty string puts all its keys into one partition.
  absl::Status BeginConverting(const std::string& tablets) {
    return scene_.Change(1, [tablets](const ClusterState& state) {
      return BeginConversion(state, "wide", {tablets.empty(), *ParseTabletWish(tablets, /*shards=*/2)});
    });
  }
  void AwaitConverted(const std::string& tablets) {
    ASSERT_TRUE(scene_.Until([&] { return Database().tablets.CountInWords() == tablets; }, 10 * kPatience));
    scene_.Run(seconds(1));
  }
  void Convert(const std::string& tablets) {
    ASSERT_EQ(BeginConverting(tablets), absl::OkStatus());
    AwaitConverted(tablets);
  }
  bool AllHavePaused() {
    for (int node = 1; node <= scene_.size(); ++node) {
      if (!IsPaused(State(node), Database().id)) return false;
    }
    return true;
  }

  // Runs one SCAN from `cursor`, adds its keys to `keys`, and returns the next cursor.
  std::string ScanOnce(const std::string& cursor, Keys* keys) {
    const RespValue page = *ParseRespValue(Do(2, {"SCAN", cursor, "COUNT", "15"}));
    for (const RespValue& key : page.elements.at(1).elements) keys->insert(key.text);
    return page.elements.at(0).text;
  }
  Keys ScanToEnd(std::string cursor = "0", Keys keys = {}) {
    for (int pages = 0; pages < 100; ++pages) {
      cursor = ScanOnce(cursor, &keys);
      if (cursor == "0") return keys;
    }
    return {"the scan doesn't end"};
  }
};

TEST_F(TabletScenario, T56KeysOfTwoSlotsCrossAlsoInOneTablet) {
  Create("1");
  EXPECT_EQ(Do(1, {"MSET", "a", "1", "b", "2"}), kOk);
  EXPECT_THAT(Do(1, {"RENAME", "a", "b"}), StartsWith("-CROSSSLOT"));
  EXPECT_THAT(Do(1, {"EVAL", "return redis.call('get', 'b')", "1", "a"}), HasSubstr("CROSSSLOT"));
  EXPECT_EQ(Do(1, {"RENAME", "a", "{a}b"}), kOk);
}

TEST_F(TabletScenario, T48CommandsForSeveralTabletsGoOnAfterASwap) {
  Create("3");
  CommandRequest writes;
  CommandRequest reads;
  CommandWords mget = {"MGET"};
  std::vector<std::string> values;
  std::string joined = "*40\r\n";
  for (const std::string& key : Fill(40)) {
    writes.commands.push_back({"INCR", absl::StrCat("n", values.size() % 10)});
    reads.commands.push_back({"GET", key});
    mget.push_back(key);
    joined += values.emplace_back(Bulk(key));
  }
  int increments = 0;
  for (const char* const tablets : {"7", "", "3"}) {
    SCOPED_TRACE(tablets);
    ASSERT_EQ(BeginConverting(tablets), absl::OkStatus());
    ASSERT_TRUE(scene_.Until([this] { return AllHavePaused(); }, kPatience));
    const Pending written = Send(1, writes);
    const Pending read = Send(2, reads);
    EXPECT_EQ(Do(3, mget), joined);
    EXPECT_EQ(Await(read).replies, values);
    std::vector<std::string> sums(values.size());
    for (std::string& sum : sums) sum = absl::StrCat(":", increments++ / 10 + 1, "\r\n");
    EXPECT_EQ(Await(written).replies, sums);
    AwaitConverted(tablets);
  }
}

TEST_F(TabletScenario, AScanMissesNoKeyAcrossConversions) {
  Create("3");
  const Keys keys = Fill(60);
  for (const char* const tablets : {"7", "", "3", "per-slot"}) {
    Keys seen;
    const std::string cursor = ScanOnce("0", &seen);
    ASSERT_NE(cursor, "0");
    ScanQuery query{.bucket = "wide", .bytes_max = 1000};
    Node& node = scene_.node(1).node();
    node.Scan(*node.door().Admit({}, ScanQuery(query)), [&query](const auto& page) { query.cursor = page->cursor; });
    Convert(tablets);
    EXPECT_EQ(ScanToEnd(cursor, seen), keys) << tablets;
    EXPECT_THAT(scene_.Scan(1, query).status().ToString(), HasSubstr("start it again")) << tablets;
  }
}

// After the two conversions the bucket has one tablet again. But it has a new id, which changes the order in which a
// scan finds its keys.
TEST_F(TabletScenario, AScanMissesNoKeyAfterAConversionThereAndBack) {
  Create("1");
  const Keys keys = Fill(60);
  Keys seen;
  const std::string cursor = ScanOnce(ScanOnce("0", &seen), &seen);
  ASSERT_NE(cursor, "0");
  Convert("2");
  Convert("1");
  EXPECT_EQ(ScanToEnd(cursor, seen), keys);
}

TEST_F(TabletScenario, AWatchOfAPrefixSeesAllTablets) {
  Create("5");
  const Keys before = Fill(20, "user-old");
  Node& node = scene_.node(2).node();
  const WatcherId id =
      *node.OpenWatch(*node.door().Admit({}, WatchQuery{.bucket = "wide", .key = "user", .prefix = true}), [] {});
  const auto news = [&] {
    scene_.Run(seconds(1));
    Keys keys;
    const WatchNews next = node.NextOfWatch(id, kValueBytesMax).value_or(WatchNews());
    for (const auto& change : next.changes) keys.insert(change->key);
    return keys;
  };
  EXPECT_EQ(news(), before);
  Fill(5, "other");
  const Keys longest = Fill(10, "user" + std::string(kKeyBytesMax - 5, 'k'));
  EXPECT_TRUE(news() == longest);
  node.CloseWatch(id);
}

TEST_F(TabletScenario, TheLongestKeysAreConvertedAndRead) {
  Create("1");
  const Keys keys = Fill(4, std::string(kKeyBytesMax - 1, 'k'));
  Convert("2");
  for (const std::string& key : keys) EXPECT_THAT(scene_.Get(2, key, {.bucket = "wide"}).values, ElementsAre(key));
  EXPECT_THAT(Do(1, {"GET", std::string(kKeyBytesMax + 1, 'k')}), HasSubstr("the limit is 4096"));
}

TEST_F(TabletScenario, ACacheIsListedAndFlushed) {
  Order({.name = "cache", .kind = "cache", .redis_db = 0, .max_memory_bytes = 1 << 20});
  ASSERT_TRUE(Database().tablets.is_ranged());
  const Keys keys = Fill(60);
  scene_.Run(seconds(1));
  EXPECT_EQ(ScanToEnd(), keys);
  EXPECT_EQ(Do(3, {"DBSIZE"}), ":60\r\n");
  EXPECT_EQ(Do(4, {"FLUSHDB"}), kOk);
  EXPECT_EQ(Do(1, {"KEYS", "*"}), "*0\r\n");
  for (const std::string& key : keys) EXPECT_EQ(Do(2, {"GET", key}), "$-1\r\n");
}

TEST_F(TabletScenario, ALongPipelineOfLargeReadsLeavesTheRestToTheClient) {
  constexpr size_t kReads = 100;
  Create("3");
  const std::string padding(100'000, 'v');
  Fill(8, "key", padding);
  CommandRequest request;
  for (size_t i = 0; i < kReads; ++i) request.commands.push_back({"GET", absl::StrCat("key", i % 8)});
  while (!request.commands.empty()) {
    CommandReply reply = Call(2, request);
    ASSERT_EQ(reply.replies.size() + reply.rest.size(), request.commands.size());
    EXPECT_LE(reply.replies.size(), kReads / 2);
    for (size_t i = 0; i < reply.replies.size(); ++i)
      ASSERT_TRUE(reply.replies[i] == Bulk(request.commands[i].at(1) + padding)) << i;
    request.commands = std::move(reply.rest);
  }
}

// Uses a single replica to keep the tests fast, since converting a bucket with a partition per slot asks each owner of
// each partition.
class PerSlotScenario : public TabletScenario {
 protected:
  PerSlotScenario() : TabletScenario(SceneOptions{.nodes = 2, .shards = 2, .replicas = 1}) {}
};

TEST_F(PerSlotScenario, T48ItsBucketGetsTabletsWithWhatChangesMeanwhile) {
  Create("per-slot");
  Keys keys = Fill(30);
  ASSERT_EQ(BeginConverting("4"), absl::OkStatus());
  scene_.Run(seconds(2));
  keys.merge(Fill(30, "later"));
  AwaitConverted("4");
  EXPECT_EQ(ScanToEnd(), keys);
}

class BeforeTabletsScenario : public TabletScenario {
 protected:
  BeforeTabletsScenario()
      : TabletScenario(SceneOptions{.nodes = 4, .upgrade = {.levels = {kLevelFirst, kLevelOfSwaps}}}) {}
};

TEST_F(BeforeTabletsScenario, ASpreadBucketHasAPartitionForEachSlotAndKeepsThem) {
  const auto needs_upgrade = HasSubstr("needs cluster version 0.5");
  const StateChange create = *ChangeOf({.name = "wide", .kind = "typed", .tablets = "4"});
  EXPECT_THAT(scene_.Change(1, create).ToString(), needs_upgrade);
  Order({.name = "wide", .kind = "typed", .placement = "spread", .redis_db = 0});
  EXPECT_TRUE(Database().tablets.is_per_slot());
  for (const char* const tablets : {"4", "auto", ""}) EXPECT_THAT(BeginConverting(tablets).ToString(), needs_upgrade);
}

}  // namespace tablets_test
}  // namespace henge::sim
