// Tests on whole nodes that a batch of writes takes effect completely or not at all, and that all readers see an
// acknowledged batch (T41 to T44).
#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "storage/model/entry.h"
#include "tests/scenario/backup_command.h"
#include "tests/scenario/typed/dispatcher_scene.h"
#include "tests/sim/cluster/command_client.h"

namespace henge::sim {
namespace whole_batches_test {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;

constexpr char kTransfer[] =
    "local from, to = redis.call('get', KEYS[1]), redis.call('get', KEYS[2]) "
    "redis.call('set', KEYS[1], from - ARGV[1]) return redis.call('set', KEYS[2], to + ARGV[1])";

// Holds the backup folder in a base class of the fixture, so that the folder outlives the simulated nodes.
struct WithBackups {
  SimBackupFolder folder;
};

class WholeBatchesScenario : protected WithBackups, public DispatcherScene {
 protected:
  explicit WholeBatchesScenario(LevelRange levels = kKnownLevels)
      : DispatcherScene({.shards = 2,
                         .reaping = {.interval = seconds(1)},
                         .upgrade = {.levels = levels, .delay = seconds(1)},
                         .backups = &folder}) {}

  void SetUp() override {
    DispatcherScene::SetUp();
    Order({.name = "redis-0", .kind = "typed", .redis_db = 0});
    ASSERT_EQ(Do(owners_[0], {"MSET", "a", "1000", "b", "1000", "c", "1000"}), "+OK\r\n");
    scene_.Run(milliseconds(100));
  }

  CommandEnd Run(int node, CommandWords words, const char* bucket = "redis-0") {
    return AwaitCommands(scene_.scheduler(), scene_.node(node),
                         {.bucket = bucket, .commands = {std::move(words)}, .budget = seconds(5)});
  }
  std::string Accounts(int node) {
    const CommandEnd read = Run(node, {"MGET", "a", "b", "c"});
    std::string all = read.value.text;
    for (const RespValue& one : read.value.elements) absl::StrAppend(&all, all.empty() ? "" : " ", one.text);
    return all;
  }
  RecordKey KeyOf(const std::string& key, const char* bucket = "redis-0") {
    return StoredKey(*State(other_).FindBucket(bucket), key);
  }
  int Copies(const RecordKey& key) {
    return std::ranges::count_if(owners_, [&](int owner) { return !scene_.node(owner).ReadRecord(key).empty(); });
  }
  void CutPower() {
    for (int node = 1; node <= scene_.size(); ++node) scene_.node(node).PowerLoss();
    scene_.Heal();
  }
  void StartAllBut(int absent) {
    for (int node = 1; node <= scene_.size(); ++node) {
      if (node != absent) scene_.Start(node);
    }
  }
  // Sets `key`, and cuts the power after the write is acknowledged but before any replica has applied it. Then restarts
  // the nodes.
  void SetAndCutPower(const std::string& key, const char* bucket = "redis-0") {
    ASSERT_TRUE(Run(owners_[0], {"SET", key, "v"}, bucket).exclusive);
    CutPower();
    StartAllBut(0);
    ASSERT_EQ(Copies(KeyOf(key, bucket)), 0);
  }

  // Cuts the power of all nodes when only the last owner has stored a transfer between two accounts. Runs a second
  // transfer before node `absent` is back, and returns the final balances.
  std::string TransferTwiceAroundAPowerCut(int absent) {
    scene_.Cut(owners_[0], owners_[1]);
    scene_.Cut(owners_[2], owners_[0]);
    Send(owners_[0], {.commands = {{"EVAL", kTransfer, "2", "a", "b", "100"}}});
    scene_.Run(milliseconds(50));
    CutPower();
    StartAllBut(absent);
    EXPECT_TRUE(Run(owners_[0], {"GET", "c"}).exclusive);
    EXPECT_EQ(Run(owners_[0], {"EVAL", kTransfer, "2", "b", "c", "1"}).value.text, "OK");
    scene_.Start(absent);
    scene_.Run(seconds(60));
    scene_.node(owners_[0]).Kill();
    return Accounts(owners_[2]);
  }
};

TEST_F(WholeBatchesScenario, T41ABatchThatATermHasMissedNeverTurnsUp) {
  EXPECT_EQ(TransferTwiceAroundAPowerCut(owners_[2]), "1000 999 1001");
}

TEST_F(WholeBatchesScenario, T42ABatchThatATermFindsCountsWhole) {
  EXPECT_EQ(TransferTwiceAroundAPowerCut(owners_[1]), "900 1099 1001");
}

class FormerLevelScenario : public WholeBatchesScenario {
 protected:
  FormerLevelScenario() : WholeBatchesScenario({kLevelFirst, kLevelOfTerms}) {}
};

TEST_F(FormerLevelScenario, WithoutEntriesHalfOfATransferStays) {
  EXPECT_EQ(TransferTwiceAroundAPowerCut(owners_[2]), "900 999 1001");
}

TEST_F(FormerLevelScenario, EntriesBeginWithTheLevelAndNoCommandFailsForIt) {
  const RecordKey slot = EntryRecordKey(KeyOf("a").partition, 1);
  for (int node = 1; node <= scene_.size(); ++node) {
    ASSERT_TRUE(Run(other_, {"INCR", "a"}).exclusive);
    ASSERT_EQ(Copies(slot), 0);
    scene_.node(node).Kill();
    scene_.node(node).Install(kKnownLevels);
    scene_.Start(node);
    scene_.Run(milliseconds(500));
  }
  int64_t count = 0;
  for (int after = 0; after < 20 && count < 5000; after += State(other_).level >= kLevelOfWholeBatches ? 1 : 0) {
    const CommandEnd end = Run(other_, {"INCR", "n"});
    ASSERT_EQ(end.value.integer, ++count) << end.value.text;
    scene_.Run(milliseconds(5));
  }
  EXPECT_EQ(Copies(slot), 3);
}

TEST_F(WholeBatchesScenario, T43APendingBatchIsAppliedAlthoughNoClientComes) {
  SetAndCutPower("pending");
  scene_.Run(seconds(5));
  EXPECT_EQ(Copies(KeyOf("pending")), 3);
}

TEST_F(WholeBatchesScenario, T43AScanWaitsForAPendingBatch) {
  SetAndCutPower("pending");
  const absl::StatusOr<std::vector<std::string>> keys = scene_.Scan(other_, {.bucket = "redis-0", .prefix = "p"});
  ASSERT_TRUE(keys.ok()) << keys.status();
  EXPECT_THAT(*keys, ElementsAre("pending"));
}

TEST_F(WholeBatchesScenario, T43AScanOfASpreadBucketPassesOverNoPendingBatch) {
  Order({.name = "spread", .kind = "typed", .tablets = "per-slot"});
  ASSERT_TRUE(Run(owners_[0], {"SET", tag_, "v"}, "spread").exclusive);
  scene_.node(owners_[0]).Kill();
  const absl::StatusOr<std::vector<std::string>> keys = scene_.Scan(other_, {.bucket = "spread"});
  ASSERT_TRUE(keys.ok()) << keys.status();
  EXPECT_THAT(*keys, ElementsAre(tag_));
}

TEST_F(WholeBatchesScenario, T43ABackupHasAPendingBatch) {
  using Action = BackupOrder::Action;
  SetAndCutPower("pending");
  for (const Action step : {Action::kHold, Action::kTake}) {
    for (int node = 1; node <= scene_.size(); ++node) {
      const BackupOrder order{.action = step, .name = "b", .number = 1, .state = State(node).version};
      ASSERT_EQ(BackupCommand(scene_, node).Order(order), absl::OkStatus());
    }
  }
  scene_.Run(seconds(10));
  Order({.name = "copy", .kind = "typed"});
  BackupCommand command(scene_, other_);
  ASSERT_EQ(
      command.Order({.action = Action::kRestore, .name = "b", .buckets = {{"redis-0", "copy", RestoreInto::kNew}}}),
      absl::OkStatus());
  ASSERT_EQ(command.EndOfWork(std::nullopt), absl::OkStatus());
  EXPECT_EQ(Run(other_, {"GET", "pending"}, "copy").value.text, "v");
}

TEST_F(WholeBatchesScenario, T9APendingBatchOutlastsTheLossOfOneOfItsTwoDisks) {
  planned_alarm_ = "StoreReplaced";
  scene_.Isolate(owners_[2]);
  ASSERT_TRUE(Run(owners_[0], {"EVAL", kTransfer, "2", "a", "b", "100"}).exclusive);
  CutPower();
  scene_.node(owners_[0]).Wipe();
  StartAllBut(0);
  scene_.Run(seconds(5));
  ASSERT_TRUE(scene_.Until([this] { return scene_.Settled(); }, seconds(120)));
  scene_.node(owners_[1]).Kill();
  EXPECT_EQ(Accounts(owners_[2]), "900 1100 1000");
}

// The sequencer dies while its last log entries still hold a write of the key. The key is then deleted without a
// majority, which adds no entry. The old entries must not restore the key after its tombstone is erased.
TEST_F(WholeBatchesScenario, T44AnEntryBringsNoErasedKeyBack) {
  const RecordKey key = KeyOf("a");
  scene_.node(owners_[0]).Kill();
  scene_.node(owners_[1]).Kill();
  ASSERT_EQ(Run(owners_[2], {"GET", "a"}).value.text, "1000");
  const CommandEnd deleted = Run(owners_[2], {"DEL", "a"});
  ASSERT_EQ(deleted.value.integer, 1) << deleted.value.text;
  ASSERT_FALSE(deleted.exclusive);
  scene_.Start(owners_[0]);
  scene_.Start(owners_[1]);
  for (int waited = 0; Copies(key) > 0; scene_.Run(seconds(1))) ASSERT_LT(++waited, 120) << "it is not erased";
  CutPower();
  StartAllBut(0);
  scene_.Run(seconds(10));
  EXPECT_EQ(Do(other_, {"EXISTS", "a"}), ":0\r\n");
}

TEST_F(WholeBatchesScenario, T30ALongItemIsPoppedOnceWheneverTheSequencerDies) {
  const std::string item(100'000, 'x');
  for (int delay = 0; delay < 6'000; delay += 400) {
    ASSERT_EQ(Run(owners_[0], {"RPUSH", "q", item}).value.integer, 1);
    scene_.Run(milliseconds(100));
    const Pending pop = Send(other_, {.commands = {{"LPOP", "q"}}});
    scene_.Run(microseconds(delay));
    scene_.node(owners_[0]).Kill();
    const std::string reply = Await(pop).replies.at(0);
    ASSERT_GT(reply.size(), item.size()) << delay << ": " << reply;
    scene_.Start(owners_[0]);
    scene_.Run(seconds(12));
  }
  EXPECT_GT(scene_.Count("JobFound"), 0);
}

TEST_F(WholeBatchesScenario, T30AHeldTransactionRunsOnceWheneverTheOtherOwnersLosePower) {
  const ClientWait::Connection connection{seconds(60), [] { return false; }};
  int64_t count = 0;
  for (int delay = 0; delay < 4'000; delay += 400) {
    ASSERT_EQ(Run(owners_[0], {"INCR", "n"}).value.integer, ++count);
    scene_.Run(milliseconds(100));
    const auto wait = std::make_shared<ClientWait>(nullptr, connection);
    const Pending held = Send(owners_[0], {.commands = {{"INCR", "n"}}, .transaction = true, .wait = wait});
    scene_.Run(microseconds(delay));
    for (const int node : {owners_[1], owners_[2], other_, scene_.Others(tag_)[1]}) scene_.node(node).PowerLoss();
    scene_.Run(seconds(30));
    StartAllBut(owners_[0]);
    ASSERT_THAT(Await(held).replies, ElementsAre(absl::StrCat("*1\r\n:", ++count, "\r\n"))) << delay;
    scene_.Run(seconds(15));
  }
}

// The client's node is paused after it has listed the keys for the script, but before the script runs. Meanwhile a key
// is created and the sequencer changes.
TEST_F(WholeBatchesScenario, AScriptThatCountsAllKeysMissesNone) {
  constexpr char kUncounted[] = "return redis.call('get', 'a') - 997 - redis.call('dbsize')";
  constexpr char kCreate[] = "return redis.call('set', 'k' .. redis.call('incr', 'a'), 'v')";
  for (int delay = 0; delay < 4'000; delay += 200) {
    ASSERT_TRUE(Run(owners_[0], {"GET", "a"}).exclusive);
    const Pending counted = Send(other_, {.commands = {{"EVAL_RO", kUncounted, "0"}}});
    scene_.Run(microseconds(delay));
    scene_.node(other_).Pause();
    ASSERT_EQ(Run(owners_[0], {"EVAL", kCreate, "0"}).value.text, "OK");
    scene_.node(owners_[0]).Kill();
    scene_.node(other_).Resume();
    EXPECT_THAT(Await(counted).replies, ElementsAre(":0\r\n")) << delay;
    scene_.Start(owners_[0]);
    scene_.Run(seconds(12));
  }
}

TEST_F(WholeBatchesScenario, T7ANodeThatWakesFromAPauseDoesNotServeAlone) {
  Order({.name = "spread", .kind = "typed", .tablets = "per-slot"});
  for (int delay = 0; delay < 400; delay += 40) {
    // Each key is the first that its partition gets, so its write starts an election, and the pause below interrupts
    // that election.
    const std::string key = absl::StrCat("n", delay);
    const std::vector<int> owners = scene_.Owners(key);
    const Pending first = Send(owners[0], {.bucket = "spread", .commands = {{"INCR", key}}});
    scene_.Run(microseconds(delay));
    scene_.node(owners[0]).Pause();
    // Delay the node's input until just after the pause, because a real process that resumes runs its timers before it
    // reads its sockets.
    const SimTime readable = scene_.scheduler().now() + milliseconds(1520);
    for (int node = 1; node <= scene_.size(); ++node) scene_.network().Clog(node, owners[0], readable);
    const Pending second = Send(owners[1], {.bucket = "spread", .commands = {{"INCR", key}}});
    scene_.Run(milliseconds(1500));
    scene_.node(owners[0]).Resume();
    const std::set<std::string> replies = {Await(first).replies.at(0), Await(second).replies.at(0)};
    EXPECT_THAT(replies, ElementsAre(":1\r\n", ":2\r\n")) << delay;
    scene_.Run(seconds(12));
  }
  EXPECT_EQ(scene_.Count("ServingAlone"), 0);
}

}  // namespace whole_batches_test
}  // namespace henge::sim
