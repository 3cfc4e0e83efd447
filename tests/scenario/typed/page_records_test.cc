// Tests how repairs, scans, the erasure of tombstones and backups treat pages, the additional records of a large
// collection.
#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "redis/model/types/collection.h"
#include "tests/scenario/backup_command.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace page_records_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Action = BackupOrder::Action;

constexpr size_t kRoundRecords = 8;
constexpr uint32_t kPages = 6;
constexpr size_t kFields = kHeadMembersMax + kPages * kPageMembersMax;

// A base class of the fixture, so that `folder` outlives the scene.
struct WithBackupFolder {
  SimBackupFolder folder;
};

class PageRecordsScenario : protected WithBackupFolder, public DispatcherScene {
 protected:
  PageRecordsScenario()
      : DispatcherScene(
            {.shards = 2, .reaping = {.interval = seconds(2), .records_max = kRoundRecords}, .backups = &folder}) {}

  void SetUp() override {
    DispatcherScene::SetUp();
    Order({.name = "redis-0", .kind = "typed", .redis_db = 0});
  }

  static CommandWords Hset(const std::string& key, size_t fields = kFields, const std::string& value = "v") {
    CommandWords words = {"HSET", key};
    for (size_t i = 0; i < fields; ++i) words.insert(words.end(), {absl::StrCat("f", i), value});
    return words;
  }
  void Fill(const std::string& key, size_t fields = kFields, const std::string& value = "v", int database = 0) {
    ASSERT_EQ(Do(other_, Hset(key, fields, value), database), absl::StrCat(":", fields, "\r\n"));
  }

  RecordKey HeadOf(const std::string& key, const std::string& bucket = "redis-0") {
    return StoredKey(*State(other_).FindBucket(bucket), key);
  }
  bool Has(int node, const RecordKey& key) { return !scene_.node(node).ReadRecord(key).empty(); }
  // Returns how many of a collection's records `node` has, counting the first record `head` and the next kPages
  // records.
  uint32_t Records(int node, const RecordKey& head) {
    uint32_t records = 0;
    for (uint32_t page = 0; page <= kPages; ++page) records += Has(node, PageKey(head, page)) ? 1 : 0;
    return records;
  }
  bool IsErased(const RecordKey& head) {
    return std::ranges::all_of(scene_.Owners(head.key), [&](int node) { return Records(node, head) == 0; });
  }
  // Waits until `done` is true. Polls less often than Scene::Until, because `done` reads the disks.
  bool Eventually(const std::function<bool()>& done) {
    for (int looks = 0; looks < 400 && !done(); ++looks) scene_.Run(milliseconds(500));
    return done();
  }
  void RestartOwners() {
    for (const int owner : owners_) scene_.node(owner).Kill();
    for (const int owner : owners_) scene_.Start(owner);
  }

  // Scans all pages, and returns the records by key. Calls `meanwhile` every millisecond of the wait.
  std::map<std::string, ScanRecord> Scan(
      ScanQuery query, const std::function<void()>& meanwhile = [] {}) {
    std::map<std::string, ScanRecord> all;
    Node& node = scene_.node(other_).node();
    for (bool done = false; !done;) {
      std::optional<absl::StatusOr<ScanResultPage>> page;
      node.Scan(*node.door().Admit({}, query), [&page](auto got) { page = std::move(got); });
      for (; !page.has_value(); scene_.Run(milliseconds(1))) meanwhile();
      EXPECT_EQ(page->status(), absl::OkStatus());
      if (!page->ok()) break;
      for (const ScanRecord& record : (*page)->records) EXPECT_TRUE(all.emplace(record.key, record).second);
      query.cursor = (*page)->cursor;
      done = (*page)->done;
    }
    return all;
  }

  void TakeBackup() {
    for (const Action step : {Action::kHold, Action::kTake}) {
      for (int node = 1; node <= scene_.size(); ++node) {
        const BackupOrder order{.action = step, .name = "b", .number = 1, .state = State(node).version};
        ASSERT_EQ(BackupCommand(scene_, node).Order(order), absl::OkStatus());
      }
    }
    for (int node = 1; node <= scene_.size(); ++node) {
      ASSERT_EQ(BackupCommand(scene_, node).EndOfWork(std::nullopt), absl::OkStatus());
    }
  }
  void BeginRestore(const std::string& to, RestoreInto into) {
    if (into == RestoreInto::kNew) Order({.name = to, .kind = "typed", .redis_db = 1});
    const BackupOrder order{.action = Action::kRestore, .name = "b", .buckets = {{"redis-0", to, into}}};
    ASSERT_EQ(command_.Order(order), absl::OkStatus());
  }

  BackupCommand command_{scene_, other_};
  const std::string longest_ = std::string(kKeyBytesMax - kPartitionTagBytes, 'k');
};

TEST_F(PageRecordsScenario, ThePagesOfTheLongestKeyAreRepairedAndDropped) {
  scene_.node(owners_[2]).Kill();
  Fill(longest_);
  const RecordKey head = HeadOf(longest_);
  scene_.Start(owners_[2]);
  EXPECT_TRUE(Eventually([&] { return Records(owners_[2], head) == kPages + 1; }));
  Order({.action = BucketOrder::Action::kDrop, .name = "redis-0"});
  EXPECT_TRUE(Eventually([&] { return IsErased(head); }));
}

TEST_F(PageRecordsScenario, HintsOfPagesAreDelivered) {
  scene_.Isolate(owners_[1]);
  scene_.Isolate(owners_[2]);
  scene_.Run(seconds(15));
  Fill(longest_);
  EXPECT_GT(scene_.Hints(), kPages);
  scene_.Heal();
  EXPECT_TRUE(Eventually([&] { return scene_.Hints() == 0; }));
}

TEST_F(PageRecordsScenario, PagesAreNoKeysAndNoScanShipsThem) {
  Fill("h");
  scene_.Run(seconds(1));
  EXPECT_EQ(Do(other_, {"DBSIZE"}), ":1\r\n");
  EXPECT_EQ(Do(other_, {"KEYS", "*"}), "*1\r\n$1\r\nh\r\n");
  SimNode& owner = scene_.node(owners_[0]);
  std::optional<NodeFigures> figures;
  owner.node().CollectFigures([&figures](NodeFigures got) { figures = std::move(got); });
  ASSERT_TRUE(scene_.Until([&figures] { return figures.has_value(); }, kPatience));
  ASSERT_EQ(figures->keys.size(), 1U);
  EXPECT_EQ(figures->keys[0].records, 1U);
  const PartitionId home = HeadOf("h").partition;
  for (const bool for_exchange : {false, true}) {
    absl::StatusOr<PeerReply> reply;
    const ScanRequest scan{.partition = home, .epoch = owner.node().ring()->Epoch(home), .for_exchange = for_exchange};
    owner.HandlePeer(scene_.node(owners_[1]).member(), scan, seconds(5),
                     [&reply](auto got) { reply = std::move(got); });
    ASSERT_TRUE(scene_.Until([&reply] { return reply.ok(); }, kPatience));
    const auto is_page = [](const ScannedRecord& record) { return IsPageBucket(record.key.bucket); };
    EXPECT_EQ(std::ranges::count_if(std::get<ScanReply>(*reply).items, is_page), for_exchange ? kPages : 0);
  }
}

TEST_F(PageRecordsScenario, AScanGivesAHashWholeOrSaysThatItDoesNot) {
  Order({.name = "wide", .kind = "typed", .redis_db = 1, .tablets = "per-slot"});
  for (const int database : {0, 1}) {
    const std::string large(1'000'000, 'v');
    Fill("many", kFields, "v", database);
    for (const char* key : {"a", "b", "over"}) Fill(key, 3, large, database);
    Do(other_, {"HSET", "over", "more", large}, database);
    Do(other_, {"RPUSH", "list", "item"}, database);
    Do(other_, {"SET", "text", "v"}, database);
    auto all = Scan({.bucket = database == 0 ? "redis-0" : "wide"});
    EXPECT_EQ(all.size(), 6U);
    for (const auto& [key, record] : all) EXPECT_EQ(record.members_omitted, key == "over" || key == "list") << key;
    for (const char* key : {"a", "b"}) EXPECT_EQ(all[key].fields.size(), 3U);
    EXPECT_EQ(all["over"].fields.size() + all["list"].fields.size(), 0U);
    EXPECT_EQ(all["list"].type, KeyType::kList);
    ASSERT_EQ(all["many"].fields.size(), kFields);
    for (size_t i = 0; i < kFields; ++i) EXPECT_EQ(all["many"].fields[i].first, absl::StrCat("f", i));
  }
}

TEST_F(PageRecordsScenario, AScanOfOneOwnerNeedsNoSequencerAndHidesDeletedFields) {
  Fill("h");
  scene_.Run(seconds(1));
  const RecordKey last = PageKey(HeadOf("h"), kPages);
  Send(other_, {.commands = {{"DEL", "h"}, Hset("h", kHeadMembersMax + 1)}, .transaction = true});
  // Waits for two changes of the owner's Merkle root. The owner first stores the transaction's batch, and then applies
  // the batch.
  for (int write = 0; write < 2; ++write) {
    const uint64_t root = scene_.node(owners_[1]).ReadRoot(last.partition);
    ASSERT_TRUE(scene_.Until([&] { return scene_.node(owners_[1]).ReadRoot(last.partition) != root; }, kPatience));
  }
  scene_.node(owners_[0]).Kill();
  scene_.node(owners_[2]).Kill();
  auto all = Scan({.bucket = "redis-0", .quorum = 1, .has_quorum = true});
  EXPECT_EQ(all["h"].fields.size(), kHeadMembersMax + 1);
  EXPECT_TRUE(scene_.node(owners_[1]).ReadRecord(last).HasLiveValue(0));
}

TEST_F(PageRecordsScenario, AScanShowsABusyHashAtOneInstant) {
  Fill("h");
  const std::string last = absl::StrCat("f", kFields - 1);
  int writes = 0;
  const auto write = [&] {
    const std::string value = absl::StrCat(++writes);
    Send(owners_[0], {.commands = {{"HSET", "h", "f0", value, last, value}}});
  };
  for (int scans = 0; scans < 10; ++scans) {
    const auto fields = Scan({.bucket = "redis-0"}, write)["h"].fields;
    ASSERT_EQ(fields.size(), kFields);
    EXPECT_EQ(fields.front().second, fields.back().second);
  }
}

TEST_F(PageRecordsScenario, T15CollectionsThatNobodyUsesAgainGoAfterARestart) {
  CommandRequest ends{.commands = {{"SET", "text", "v"}}, .transaction = true};
  Fill("text");
  std::vector<RecordKey> heads;
  for (size_t i = 0; i < 3 * kRoundRecords; ++i) {
    const std::string key = i == 0 ? longest_ : absl::StrCat("h", i);
    Fill(key, kHeadMembersMax + 1);
    heads.push_back(HeadOf(key));
    ends.commands.push_back(i % 2 == 0 ? CommandWords{"DEL", key} : CommandWords{"EXPIRE", key, "30"});
  }
  ASSERT_EQ(Call(owners_[0], ends).status, absl::OkStatus());
  RestartOwners();
  const auto is_gone = [&](const RecordKey& head) {
    const bool has_members = scene_.node(owners_[0]).ReadRecord(PageKey(head, 1)).HasLiveValue(0);
    EXPECT_TRUE(!has_members || Has(owners_[0], head)) << "the head went before its page";
    return !has_members && IsErased(head);
  };
  EXPECT_TRUE(Eventually([&] { return std::ranges::count_if(heads, is_gone) == std::ssize(heads); }));
  EXPECT_EQ(Records(owners_[0], HeadOf("text")), 1U);
}

TEST_F(PageRecordsScenario, ABusyQueueNeitherDelaysNorMultipliesRounds) {
  constexpr int kTurns = 500;  // The turns take as long as ten intervals between rounds of tombstone erasure.
  constexpr size_t kRoundsOfDeleted = 20;
  CommandRequest deletes;
  for (size_t i = 0; i < kRoundsOfDeleted * kRoundRecords; ++i) {
    deletes.commands.push_back({"SET", absl::StrCat(i), "v"});
    deletes.commands.push_back({"DEL", absl::StrCat(i)});
  }
  Call(other_, deletes);
  CommandWords push = {"RPUSH", "q"};
  push.resize(2 + kPages, std::string(kPageFullBytes, 'j'));
  for (int turn = 0; turn < kTurns; ++turn) {
    ASSERT_EQ(Do(other_, push), absl::StrCat(":", kPages, "\r\n"));
    Do(other_, {"LPOP", "q", "100"});
    scene_.Run(milliseconds(30));
  }
  for (const CommandWords& words : deletes.commands) EXPECT_FALSE(Has(owners_[0], HeadOf(words[1])));
  const Era rounds = scene_.node(owners_[0]).node().eras()[HeadOf("q").partition.value()].known;
  EXPECT_LT(rounds.value(), 2 * kRoundsOfDeleted);
  EXPECT_TRUE(Eventually([&] { return IsErased(HeadOf("q")); }));
}

TEST_F(PageRecordsScenario, ARestoreBringsOnlyCountedPagesAndTheHeadLast) {
  Fill(longest_);
  Fill("expires");
  Do(other_, {"EXPIRE", "expires", "3"});
  copies_records_ = true;
  const RecordKey stray = PageKey(HeadOf(longest_), kPages + 1);
  SimNode& owner = scene_.node(owners_[0]);
  const MergeRequest merge{.key = stray,
                           .epoch = owner.node().ring()->Epoch(stray.partition),
                           .object = owner.ReadRecord(PageKey(HeadOf(longest_), 1)).Encode()};
  owner.HandlePeer(scene_.node(owners_[1]).member(), merge, seconds(5), [](const auto&) {});
  ASSERT_TRUE(Eventually([&] { return Has(owners_[0], stray); }));
  TakeBackup();
  EXPECT_TRUE(std::ranges::any_of(folder.Load("b"), &BackupManifest::has_pages));
  scene_.Run(seconds(3));

  BeginRestore("copy", RestoreInto::kNew);
  const RecordKey head = HeadOf(longest_, "copy");
  const int holder = scene_.Owners(head.key)[0];
  ASSERT_TRUE(scene_.Until([&] { return scene_.node(holder).ReadRoot(head.partition) != 0; }, kPatience));
  EXPECT_FALSE(Has(holder, head));
  ASSERT_EQ(command_.EndOfWork(std::nullopt), absl::OkStatus());
  EXPECT_EQ(Do(other_, {"HGETALL", longest_}, 1), Do(other_, {"HGETALL", longest_}));
  EXPECT_FALSE(Has(holder, PageKey(head, kPages + 1)));
  EXPECT_TRUE(IsErased(HeadOf("expires", "copy")));
  Do(other_, {"DEL", longest_}, 1);
  EXPECT_TRUE(Eventually([&] { return IsErased(head); }));
}

TEST_F(PageRecordsScenario, ARestoreOverNewerDataBringsNoMemberBack) {
  Fill("deleted");
  Fill("changed");
  TakeBackup();
  Call(other_, {.commands = {{"DEL", "deleted"}, {"HDEL", "changed", "f100"}, {"HSET", "changed", "f200", "new"}}});
  const std::string changed = Do(other_, {"HGETALL", "changed"});
  // The second restore runs after the tombstones have been erased.
  for (int restores = 0; restores < 2; ++restores) {
    BeginRestore("redis-0", RestoreInto::kSame);
    ASSERT_EQ(command_.EndOfWork(std::nullopt), absl::OkStatus());
    EXPECT_EQ(Do(other_, {"HGETALL", "changed"}), changed);
    EXPECT_TRUE(Eventually([&] { return IsErased(HeadOf("deleted")); }));
  }
}

TEST_F(PageRecordsScenario, ARestoreThatIsStoppedFinishesItsCollection) {
  Fill("h", kPages + 1, std::string(700'000, 'v'));  // The collection fills several batches.
  TakeBackup();
  BeginRestore("copy", RestoreInto::kNew);
  const RecordKey head = HeadOf("h", "copy");
  const int holder = scene_.Owners(head.key)[0];
  ASSERT_TRUE(scene_.Until([&] { return scene_.node(holder).ReadRoot(head.partition) != 0; }, kPatience));
  ASSERT_EQ(command_.Order({.action = Action::kStop, .name = "b"}), absl::OkStatus());
  EXPECT_TRUE(absl::IsCancelled(command_.EndOfWork(std::nullopt)));
  EXPECT_EQ(Records(holder, head), kPages + 1);
}

}  // namespace page_records_test
}  // namespace henge::sim
