// Tests splits of tablets from the view of clients and operators (T58 to T62).
#include <chrono>

#include "core/model/ring/bucket_changes.h"
#include "membership/topology/lost_member.h"
#include "sequencer/model/swaps/swap_changes.h"
#include "tests/scenario/backup_command.h"
#include "tests/scenario/typed/split_scene.h"

namespace henge::sim {
namespace splits_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAreArray;

TEST_F(SplitScenario, BlockedCommandsAndWatchesGoOn) {
  Create();
  const Keys keys = Fill();
  const Client waiting = Block(outsider_);
  Node& node = scene_.node(outsider_).node();
  const WatcherId id =
      *node.OpenWatch(*node.door().Admit({}, WatchQuery{.bucket = "wide", .key = "key", .prefix = true}), [] {});
  const auto news = [&] {
    scene_.Run(seconds(2));
    Keys changed;
    const WatchNews next = node.NextOfWatch(id, kValueBytesMax).value_or(WatchNews());
    for (const auto& change : next.changes) changed.insert(change->key);
    return changed;
  };
  EXPECT_EQ(news(), keys);
  SplitAt("q");
  SplitAt("q");
  EXPECT_THAT(news(), IsEmpty());
  for (const std::string& key : keys) EXPECT_EQ(Text("SET " + key + " w"), "OK");
  EXPECT_EQ(news(), keys);
  node.CloseWatch(id);
  EXPECT_EQ(Text("RPUSH q job"), "1");
  EXPECT_THAT(Await(waiting.reply).replies.at(0), HasSubstr("job"));
}

TEST_F(SplitScenario, WatchSeesAWriteButNoSplit) {
  Create();
  Text("SET n 1");
  const CommandRequest add{
      .commands = {{"INCR", "n"}}, .transaction = true, .watched = {KeyVersion{0, "n", Value("WATCH n").integer}}};
  for (int round = 0; round < 2; ++round) {
    SplitAt("n");
    Call(via_, add);
    EXPECT_EQ(Text("GET n"), "2") << round;
  }
}

TEST_F(SplitScenario, ARedisScanMissesNoKeyAndEnds) {
  Create();
  const Keys keys = Fill(120);
  Keys seen;
  std::string cursor = "0";
  for (int pages = 0; pages == 0 || cursor != "0"; ++pages) {
    ASSERT_LT(pages, 100);
    const RespValue page = Value("SCAN " + cursor + " COUNT 15");
    cursor = page.elements.at(0).text;
    for (const RespValue& key : page.elements.at(1).elements) seen.insert(key.text);
    if (pages < 3) Split(pages / 2);
  }
  EXPECT_EQ(seen, keys);
}

TEST_F(SplitScenario, AScanOfTheSdkHasEachKeyOnce) {
  Create();
  const Keys keys = Fill(200);
  std::vector<std::string> seen;
  ScanQuery query{.bucket = "wide", .bytes_max = 1000};
  Node& node = scene_.node(outsider_).node();
  for (size_t pages = 0; pages < 3; ++pages) {
    node.Scan(*node.door().Admit({}, ScanQuery(query)), [&](const absl::StatusOr<ScanResultPage>& page) {
      ASSERT_TRUE(page.ok() && !page->done) << page.status();
      for (const ScanRecord& record : page->records) seen.push_back(record.key);
      query.cursor = page->cursor;
    });
    scene_.Run(milliseconds(200));
    Split(pages / 2);
  }
  for (const std::string& key : scene_.Scan(via_, query).value_or(std::vector<std::string>())) seen.push_back(key);
  EXPECT_THAT(seen, UnorderedElementsAreArray(keys));
}

TEST_F(SplitScenario, T58OnlyListedTabletsCount) {
  Create();
  const Keys keys = Fill();
  const auto expect_each_once = [&] {
    EXPECT_EQ(Text("DBSIZE"), "40");
    EXPECT_EQ(Value("KEYS *").elements.size(), keys.size());
    EXPECT_THAT(*scene_.Scan(via_, {.bucket = "wide"}), UnorderedElementsAreArray(keys));
  };
  BeginAndHold();
  expect_each_once();
  Finish();
  expect_each_once();
  EXPECT_TRUE(scene_.node(leader_).HasFormerTablets(State(via_)));
  EXPECT_TRUE(AwaitErasure());
  expect_each_once();
}

TEST_F(SplitScenario, T60ARetryThatRanAtAFormerTabletDoesNotRunAgain) {
  Create();
  ClientRequest add{.op = ClientOp::kIncrement, .bucket = "wide", .key = "n", .op_id = {7, 7}, .delta = 5};
  // Lets the owners run for a while, because they can't rule out that a retried write ran before their start.
  scene_.Run(seconds(2));
  const SimTime sent = scene_.scheduler().now();
  EXPECT_EQ(scene_.Call(via_, add, kPatience).number, 5);
  SplitAt("n");
  SplitAt("n");
  add.retry = true;
  const seconds patience(1);
  add.retry_age = scene_.scheduler().now() + patience - sent;
  EXPECT_EQ(scene_.Call(outsider_, add, patience).number, 5);
  // The next request is a retry whose first attempt never arrived.
  add.op_id = {7, 8};
  const ClientReply first_run = scene_.Call(outsider_, add, patience);
  EXPECT_EQ(first_run.number, 10) << first_run.status;
  EXPECT_EQ(Text("GET n"), "10");
}

// While a member is down, the node that leads the split doesn't fetch the changed keys. The test can therefore send the
// leader's requests itself.
TEST_F(SplitScenario, T61WritesWaitForABacklogButNotForASilentLeader) {
  Create();
  scene_.node(outsider_).Kill();
  scene_.Run(seconds(30));
  const TabletSplit split = BeginAndHold();
  const auto ask = [&](SwapStep step) {
    const SwapCall call{
        .step = step, .number = 1, .split = split.low, .partition = split.source.partition, .backlog_max = 30};
    scene_.node(leader_).OnEachShard(
        [call](Shard& shard) { shard.ServeSwap(call, [](const absl::StatusOr<SwapAnswer>&) {}); });
    scene_.Run(milliseconds(10));
  };
  ask(SwapStep::kTrack);
  Fill();
  for (int calls = 0; calls < 75; ++calls) ask(SwapStep::kChanges);
  for (const bool waits : {true, false}) {
    const SimTime begun = scene_.scheduler().now();
    EXPECT_EQ(Text("SET key0 w"), "OK");
    EXPECT_EQ(scene_.scheduler().now() - begun >= milliseconds(100), waits);
    scene_.Run(seconds(5));
  }
}

TEST_F(SplitScenario, AConversionOrADropEndsIt) {
  Create();
  const Keys keys = Fill();
  BeginAndHold();
  Change([](const ClusterState& state) { return BeginConversion(state, "wide", {.together = true}); });
  Finish();
  ASSERT_TRUE(scene_.Until([this] { return Tablets().is_together(); }, kPatience));
  EXPECT_EQ(Found(keys), keys);
  const BucketOrder drop{.action = BucketOrder::Action::kDrop, .name = "wide"};
  Order(drop);
  Create();
  Fill();
  BeginAndHold();
  Order(drop);
  Finish();
  Create();
  Split(0);
  EXPECT_THAT(Found(keys), IsEmpty());
}

TEST_F(SplitScenario, ItWaitsForAMemberUntilThatIsRemoved) {
  Create();
  const Keys keys = Fill();
  BeginAndHold();
  scene_.node(leader_).Kill();
  scene_.Run(seconds(30));
  EXPECT_EQ(Text("INCR n"), "1");
  EXPECT_EQ(Tablets().size(), 1U);
  Change(RemoveLost(scene_.node(leader_).name()));
  Finish();
  EXPECT_EQ(Tablets().size(), 2U);
  EXPECT_EQ(Text("INCR n"), "2");
  EXPECT_EQ(Found(keys), keys);
}

TEST_F(SplitScenario, AFullDiskCancelsItAndLosesNothing) {
  planned_alarm_ = "DiskClassChanged";
  Create();
  const Keys keys = Fill();
  scene_.node(outsider_).LeaveFree(kSimFreeBytesForWrites * 3 / 8);
  scene_.Run(seconds(15));
  Begin(SplitInto([this](const PreferenceList& owners) { return owners.front() == scene_.node(outsider_).member(); }));
  Finish();
  EXPECT_EQ(scene_.Count("SplitCancelled"), 1);
  EXPECT_EQ(Tablets().size(), 1U);
  EXPECT_TRUE(AwaitErasure());
  EXPECT_EQ(Found(keys), keys);
}

TEST_F(SplitScenario, T58ABackupAndARestoreAmidItAndAMergeAfterIt) {
  using Action = BackupOrder::Action;
  Create();
  Keys keys = Fill();
  BeginAndHold();
  for (const Action step : {Action::kHold, Action::kTake}) {
    for (int node = 1; node <= scene_.size(); ++node) {
      ASSERT_EQ(BackupCommand(scene_, node).Order({step, "b", 1, State(via_).version}), absl::OkStatus());
    }
  }
  for (int node = 1; node <= scene_.size(); ++node)
    ASSERT_EQ(BackupCommand(scene_, node).EndOfWork(std::nullopt), absl::OkStatus());
  const auto restore = [this](const char* to, RestoreInto into) {
    BackupCommand command(scene_, via_);
    ASSERT_EQ(command.Order({.action = Action::kRestore, .name = "b", .buckets = {{"wide", to, into}}}),
              absl::OkStatus());
    EXPECT_EQ(command.EndOfWork(std::nullopt), absl::OkStatus());
  };
  Order({.name = "copy", .kind = "typed", .redis_db = 1, .tablets = "1"});
  restore("copy", RestoreInto::kNew);
  Finish();
  EXPECT_EQ(Tablets(1).size(), 2U);
  EXPECT_EQ(Found(keys, 1), keys);
  Text("DEL key0");
  Text("SET key1 new");
  restore("wide", RestoreInto::kSame);
  EXPECT_EQ(Text("EXISTS key0"), "0");
  EXPECT_EQ(Text("GET key1"), "new");
  keys.erase("key0");
  EXPECT_EQ(Found(keys), keys);
}

class SwappingSplitScenario : public SplitScenario {
 protected:
  SwappingSplitScenario() : SplitScenario({.nodes = 4, .coordinator = {.flush_deletes_max = 0}}) {}
};

TEST_F(SwappingSplitScenario, DatabasesSplitTogetherAlsoIfFlushedOrCreatedMeanwhile) {
  Create();
  Order({.name = "flushed", .kind = "typed", .redis_db = 1, .tablets = "1"});
  const Keys keys = Fill();
  Fill(40, 1);
  BeginAndHold();
  EXPECT_EQ(Text("FLUSHDB", 1), "OK");
  Order({.name = "created", .kind = "typed", .redis_db = 2, .tablets = "1"});
  const Keys later = Fill(10, 1);
  Fill(10, 2);
  Finish();
  EXPECT_EQ(Found(keys), keys);
  for (const int database : {1, 2}) {
    EXPECT_EQ(Tablets(database).size(), 2U);
    EXPECT_EQ(Found(keys, database), later);
    EXPECT_EQ(Text(absl::StrCat("MOVE key3", database, " ", database)), "1");
  }
}

class GrowingSplitScenario : public SplitScenario {
 protected:
  GrowingSplitScenario()
      : SplitScenario({.nodes = 2, .replicas = 1, .auto_commit_joins = true, .splits = SplitOptions()}) {}
};

TEST_F(GrowingSplitScenario, TabletsSplitByThemselvesAfterAJoin) {
  Order({.name = "wide", .kind = "typed", .redis_db = 0, .tablets = "1"});
  const Keys keys = Fill();
  scene_.Run(seconds(7));
  EXPECT_EQ(Tablets().size(), 1U);
  ASSERT_TRUE(scene_.Join(1).ok());
  ASSERT_TRUE(scene_.Until([this] { return Tablets().size() >= 4; }, 10 * kPatience));
  EXPECT_EQ(Found(keys), keys);
}

class ReapingSplitScenario : public SplitScenario {
 protected:
  ReapingSplitScenario() : SplitScenario({.nodes = 4, .reaping = {.interval = milliseconds(200)}}) {}

  // Deletes a key between a cancelled split and a second split. Returns true if the key comes back after its tombstone
  // is erased. With `reuses_targets`, the second split copies into the same partitions as the first, which still hold
  // the old copy of the key.
  bool DeletedKeyReturns(bool reuses_targets) {
    Create();
    Fill();
    const TabletSplit split = BeginAndHold();
    Change([split](const ClusterState& state) { return CancelSplit(state, split.low); });
    if (reuses_targets) {
      Change([](ClusterState state) {
        for (Bucket& bucket : state.buckets) bucket.tablets = bucket.tablets.Renewed();
        return state;
      });
    }
    Finish();
    EXPECT_EQ(Text("DEL key0"), "1");
    scene_.Run(seconds(20));
    if (reuses_targets) {
      Begin(split);
      Finish();
    } else {
      Split(0);
    }
    return Text("EXISTS key0") != "0";
  }
};

TEST_F(ReapingSplitScenario, T59FreshTargetsBringNoDeletedKeyBack) { EXPECT_FALSE(DeletedKeyReturns(false)); }
TEST_F(ReapingSplitScenario, T59ReusedTargetsAreFound) { EXPECT_TRUE(DeletedKeyReturns(true)); }

// Each restart of the sequencer adds a subtotal to the counter, and the subtotals are later folded into one. The fold
// records the partition's number of erasure rounds (its era). After a split the counter lies in a new partition, whose
// era is lower than the recorded one.
TEST_F(ReapingSplitScenario, ACounterIsFoldedOnceAcrossTwoSplits) {
  Create();
  int sum = 0;
  for (int splits = 0; splits < 2; ++splits) {
    const int sequencer = scene_.Owners(std::string(PartitionTag(Tablets().PartitionOfKey("n")))).front();
    for (int writers = 0; writers < 10; ++writers) {
      scene_.node(sequencer).Kill();
      scene_.Start(sequencer);
      scene_.Run(seconds(2));
      ASSERT_EQ(Text("INCR n"), absl::StrCat(++sum));
    }
    for (int tries = 0; tries < 20; ++tries, scene_.Run(milliseconds(500)))
      ASSERT_EQ(Text("INCR n"), absl::StrCat(++sum));
    SplitAt("n");
    ASSERT_EQ(Text("INCR n"), absl::StrCat(++sum));
  }
  EXPECT_GT(scene_.Count("SubtotalsFolded"), 0);
  EXPECT_EQ(Text("GET n"), absl::StrCat(sum));
}

// Each test of this fixture runs twice: without `kBug` the split must lose no data, and with `kBug` the test must
// detect a loss. Background repairs come too late to hide that loss.
template <PlantedBug kBug>
class PlantedSplit : public SplitScenario, public ::testing::WithParamInterface<bool> {
 protected:
  PlantedSplit()
      : SplitScenario(
            {.nodes = 4, .planted = GetParam() ? kBug : PlantedBug::kNone, .anti_entropy = {.confirm = kPatience}}) {}
};

using UncopiedItemsSplitScenario = PlantedSplit<PlantedBug::kUncopiedItems>;
INSTANTIATE_TEST_SUITE_P(Planted, UncopiedItemsSplitScenario, ::testing::Bool());

TEST_P(UncopiedItemsSplitScenario, T62AFullCacheKeepsItsItemsAndItsBound) {
  Create({.name = "cache",
          .kind = "cache",
          .redis_db = 0,
          .max_memory_bytes = 1 << 20,
          .eviction = "noeviction",
          .tablets = "1"});
  const std::string value(20'000, 'v');
  Keys keys;
  const auto set_next = [&] { return Text(absl::StrCat("SET ", keys.size(), " ", value)); };
  while (keys.size() < 100 && set_next() == "OK") keys.insert(absl::StrCat(keys.size()));
  ASSERT_GT(keys.size(), 10U);
  BeginAndHold();
  Finish();
  EXPECT_EQ(Found(keys) != keys, GetParam());
  if (GetParam()) return;
  EXPECT_THAT(set_next(), HasSubstr("OOM"));
}

using UnfencedCopiesSplitScenario = PlantedSplit<PlantedBug::kUnfencedCopies>;
INSTANTIATE_TEST_SUITE_P(Planted, UnfencedCopiesSplitScenario, ::testing::Bool());

TEST_P(UnfencedCopiesSplitScenario, T49AnOlderTenureOfATargetDoesNotTrustItsStore) {
  Create();
  const Keys keys = Fill(10);
  const TabletSplit split = SplitInto([this](const PreferenceList& owners) {
    return owners.front() == scene_.node(outsider_).member() &&
           std::ranges::count(owners, scene_.node(leader_).member()) == 0;
  });
  Change([split](const ClusterState& state) {
    ClusterState next = *CreateTypedBucket(state, "older", BucketPlacement::kTogether, {.redis_db = 1});
    next.buckets.back().tablets = TabletMap::Together(split.low);
    return next;
  });
  const auto keep_tenure = [this](int count) {
    for (int i = 0; i < count; ++i, scene_.Run(seconds(1))) Do(outsider_, {"INCR", absl::StrCat("n", i)}, 1);
  };
  keep_tenure(3);
  scene_.CutBoth(leader_, outsider_);
  Begin(split);
  keep_tenure(12);
  Finish();
  EXPECT_EQ(Found(keys) != keys, GetParam());
}

}  // namespace splits_test
}  // namespace henge::sim
