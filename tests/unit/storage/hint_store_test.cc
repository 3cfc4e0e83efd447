// The hint store over the real RocksDB: puts, removals, dirty marks, scans and broken entries.
#include "storage/hints/hint_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/model/ring/slot.h"
#include "storage/hints/hint_format.h"
#include "storage/rocksdb/database/opened_db.h"
#include "tests/unit/storage/hint_test_support.h"

namespace henge::storage_test {
namespace hint_store_test {

using sim::SimFault;
using sim::SimIo;
using ::testing::ElementsAre;

class SilentLogger : public rocksdb::Logger {
 public:
  using Logger::Logv;
  void Logv(const char*, va_list) override {}
};

class HintStoreTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(hints.Open().ok()); }

  std::vector<std::string> Keys(const HintStore::Page& page) {
    std::vector<std::string> keys;
    for (const auto& [key, hint] : page.items) keys.push_back(key.record.key);
    return keys;
  }

  // Writes `value` under `key` without the store's knowledge.
  void Plant(const std::string& key, const std::string& value) {
    hints.Close();
    rocksdb::Options options;
    options.env = &hints.base.env;
    options.enable_blob_files = true;
    options.info_log = std::make_shared<SilentLogger>();
    OpenedDb opened = nullptr;
    rocksdb::Status status = rocksdb::DB::Open(options, hints.base.options.data_dir + "/data", &opened);
    ASSERT_TRUE(status.ok()) << status.ToString();
    std::unique_ptr<rocksdb::DB> db = TakeOpened(&opened);
    rocksdb::WriteOptions sync;
    sync.sync = true;
    ASSERT_TRUE(db->Put(sync, key, value).ok());
    ASSERT_TRUE(db->Close().ok());
  }

  // Stores kHints hints for member 2 in one table, and damages a block of it.
  void StoreWithADamagedBlock() {
    std::vector<HintChange> changes;
    for (int i = 0; i < kHints; ++i) changes.push_back(PutHint(2, absl::StrCat("key", i), std::string(100, '.')));
    ASSERT_TRUE(hints.Commit(std::move(changes)).ok());
    hints.Close();
    ASSERT_TRUE(hints.Open().ok());  // by then all hints lie in one table
    const std::vector<std::string> tables = hints.base.Files(".sst");
    ASSERT_EQ(tables.size(), 1u);
    ASSERT_TRUE(hints.base.files->FlipBit(tables[0], hints.base.files->Bytes(tables[0])->size() / 2, 0));
  }

  static constexpr int kHints = 400;  // about seven blocks
  SimHints hints;
};

HintChange MarkHint(std::string key, const std::string& object) {
  HintChange change = RemoveHint(2, std::move(key), object);
  change.kind = HintChange::Kind::kMark;
  change.hint.stored_at_ms = 1'700'000'000'005;
  return change;
}

// One batch removes the hint and adds the dirty mark, if the stored hint is still the proved one (P17).
TEST_F(HintStoreTest, P17AMarkTakesThePlaceOfTheHintThatWasProved) {
  ASSERT_TRUE(hints.Commit({PutHint(2, "a", "one"), PutHint(2, "b", "two")}).ok());
  auto effects = hints.Commit({MarkHint("a", "another"), MarkHint("b", "two"), MarkHint("c", "none")});
  ASSERT_TRUE(effects.ok());
  EXPECT_FALSE(effects->at(0).took_effect);
  EXPECT_TRUE(effects->at(1).took_effect);
  EXPECT_EQ(effects->at(1).count, -1);
  EXPECT_FALSE(effects->at(2).took_effect);
  EXPECT_EQ(hints.Get(2, "a"), "one");
  EXPECT_EQ(hints.Get(2, "b"), "(absent)");
  hints.Close();
  ASSERT_TRUE(hints.Open().ok());
  const RecordKey b = HintFor(2, "b").record;
  ASSERT_EQ(hints.store->marks().size(), 1u);
  const MarkedPartition& marked = hints.store->marks().at(b.partition);
  EXPECT_EQ(marked.segments.count(), 1u);
  EXPECT_TRUE(marked.segments[SegmentOf(b.bucket, b.key)]);
  EXPECT_EQ(marked.since_ms, 1'700'000'000'005);
  EXPECT_EQ(hints.store->figures().hints, 1u) << "dirty marks do not count as hints";
  EXPECT_EQ(hints.store->census().size(), 1u);

  HintChange unmark{.kind = HintChange::Kind::kUnmark};
  unmark.key.record.partition = b.partition;
  unmark.segments.set();
  EXPECT_TRUE(hints.Commit({unmark})->at(0).took_effect);
  EXPECT_FALSE(hints.Commit({unmark})->at(0).took_effect);
  hints.Close();
  ASSERT_TRUE(hints.Open().ok());
  EXPECT_TRUE(hints.store->marks().empty());
}

// An unreadable entry may have marked any segment.
TEST_F(HintStoreTest, BrokenMarksMarkTheWholePartition) {
  Plant(MarksKey(PartitionId(7)), "\x01garbage");
  ASSERT_TRUE(hints.Open().ok());
  EXPECT_EQ(hints.store->marks().at(PartitionId(7)).segments.count(), 256u);
  EXPECT_EQ(hints.base.tracer.Count("MarksBroken"), 1);
  hints.Close();
  ASSERT_TRUE(hints.Open().ok());
  EXPECT_EQ(hints.store->marks().at(PartitionId(7)).segments.count(), 256u);
  EXPECT_EQ(hints.base.tracer.Count("MarksBroken"), 1) << "the first open rewrote the broken marks";
}

TEST_F(HintStoreTest, KeepsOneHintForEachTargetAndKey) {
  auto effects = hints.Commit({PutHint(2, "a", "one"), PutHint(3, "a", "two"), PutHint(2, "b", "three")});
  ASSERT_TRUE(effects.ok());
  EXPECT_EQ(hints.Get(2, "a"), "one");
  EXPECT_EQ(hints.Get(3, "a"), "two");
  EXPECT_EQ(hints.Get(2, "b"), "three");
  EXPECT_EQ(hints.Get(3, "b"), "(absent)");
  EXPECT_EQ(hints.store->figures().hints, 3u);
}

TEST_F(HintStoreTest, CountsWhatEachStepDid) {
  const uint64_t one = HintBytes(HintFor(2, "a"), {.object = "one", .needed = 2});
  auto effects = hints.Commit({PutHint(2, "a", "one")});
  EXPECT_EQ(effects->at(0).count, 1);
  EXPECT_EQ(effects->at(0).bytes, static_cast<int64_t>(one)) << "HintBytes gives the stored size";
  effects = hints.Commit({PutHint(2, "a", "one and more")});
  EXPECT_EQ(effects->at(0).count, 0);
  EXPECT_EQ(effects->at(0).bytes, 9);
  effects = hints.Commit({RemoveHint(2, "a", "one and more"), RemoveHint(2, "a", "one and more")});
  EXPECT_EQ(effects->at(0).count, -1);
  EXPECT_FALSE(effects->at(1).took_effect) << "the hint was removed before";
  EXPECT_EQ(hints.store->figures().hints, 0u);
  EXPECT_EQ(hints.store->figures().bytes, 0u);
}

// A newer hint that was merged while the older one was in flight stays (P16). A removal that doesn't compare fails this
// test.
TEST_F(HintStoreTest, ARemovalComparesInTheCommitItself) {
  ASSERT_TRUE(hints.Commit({PutHint(2, "a", "old")}).ok());
  // All in one group: every change is handed in before any is written.
  int answered = 0;
  auto count = [&answered](auto) { ++answered; };
  hints.store->Commit({PutHint(2, "a", "newer")}, hints.base.loop, count);
  hints.store->Commit({RemoveHint(2, "a", "old")}, hints.base.loop, count);
  hints.Settle();
  EXPECT_EQ(answered, 2);
  EXPECT_EQ(hints.Get(2, "a"), "newer");
  // The same in separate groups.
  EXPECT_FALSE(hints.Commit({RemoveHint(2, "a", "old")})->at(0).took_effect);
  EXPECT_EQ(hints.Get(2, "a"), "newer");
  EXPECT_TRUE(hints.Commit({RemoveHint(2, "a", "newer"), PutHint(2, "a", "last")})->at(0).took_effect);
  EXPECT_EQ(hints.Get(2, "a"), "last") << "changes take effect in their order";
}

TEST_F(HintStoreTest, PagesByTargetInOrderOfItsPartitions) {
  std::vector<HintChange> changes;
  for (int i = 0; i < 50; ++i) changes.push_back(PutHint(2 + i % 3, absl::StrCat("key", i), absl::StrCat("v", i)));
  ASSERT_TRUE(hints.Commit(std::move(changes)).ok());
  for (int shards : {1, 4}) {
    size_t found = 0;
    for (int shard = 0; shard < shards; ++shard) {
      HintStore::PageQuery query{
          .target = MemberId(3), .shard = shard, .shards = shards, .bytes_max = 200, .items_max = 3};
      PartitionId last;
      for (bool done = false; !done;) {
        auto page = hints.ReadPage(query);
        ASSERT_TRUE(page.ok());
        ASSERT_LE(page->items.size(), 3u);
        for (const auto& [key, hint] : page->items) {
          EXPECT_EQ(key.target, MemberId(3));
          EXPECT_EQ(key.record.partition.value() % shards, shard);
          EXPECT_GE(key.record.partition, last);
          last = key.record.partition;
          ++found;
        }
        done = page->done;
        query.cursor = page->cursor;
      }
    }
    EXPECT_EQ(found, 17u) << shards << " shards";
  }
}

// A restarted node knows the targets of its hints, and how many each has (H20).
TEST_F(HintStoreTest, AnOpenCountsWhatIsThere) {
  ASSERT_TRUE(hints.Commit({PutHint(2, "a", "one"), PutHint(3, "a", "two"), PutHint(2, "b", "three")}).ok());
  const HintStoreFigures before = hints.store->figures();
  hints.Close();
  ASSERT_TRUE(hints.Open().ok());
  EXPECT_EQ(hints.store->figures().hints, 3u);
  EXPECT_EQ(hints.store->figures().bytes, before.bytes);
  ASSERT_EQ(hints.store->census().size(), 3u);
  uint64_t bytes = 0, for_two = 0;
  for (const HintStore::Census& entry : hints.store->census()) {
    bytes += entry.bytes;
    for_two += entry.target == MemberId(2) ? entry.count : 0;
  }
  EXPECT_EQ(bytes, before.bytes);
  EXPECT_EQ(for_two, 2u);
}

TEST_F(HintStoreTest, ABrokenHintIsSetAsideByTheOpenAndHarmsNoOther) {
  ASSERT_TRUE(hints.Commit({PutHint(2, "a", "one"), PutHint(2, "b", "two")}).ok());
  const std::string key = EncodeHintKey(HintFor(2, "a"));
  Plant(key, EncodeStoredHint(EncodeHintKey(HintFor(2, "c")), {.object = "under a wrong key"}));
  Plant("garbage", "of no form");
  ASSERT_TRUE(hints.Open().ok());
  EXPECT_EQ(hints.base.tracer.Count("HintBroken"), 2);
  EXPECT_EQ(hints.store->figures().set_aside, 2u);
  EXPECT_EQ(hints.Get(2, "a"), "(absent)");
  EXPECT_EQ(hints.Get(2, "b"), "two");
  EXPECT_EQ(hints.store->figures().hints, 1u);
  hints.Close();
  ASSERT_TRUE(hints.Open().ok());
  EXPECT_EQ(hints.base.tracer.Count("HintBroken"), 2) << "each broken hint is reported once";
}

// RocksDB's iterator ends at a damaged block. The hints behind it must be found all the same.
TEST_F(HintStoreTest, PagesGoOnBehindADamagedBlock) {
  ASSERT_NO_FATAL_FAILURE(StoreWithADamagedBlock());

  std::vector<std::string> found;
  for (int shards : {4, 1}) {
    found.clear();
    std::vector<HintStore::Damage> damages;
    for (int shard = 0; shard < shards; ++shard) {
      HintStore::PageQuery query{
          .target = MemberId(2), .shard = shard, .shards = shards, .bytes_max = 1 << 20, .items_max = 10};
      for (bool done = false; !done;) {
        const auto page = hints.ReadPage(query);
        ASSERT_TRUE(page.ok()) << page.status();
        ASSERT_TRUE(page->done || page->cursor > query.cursor);
        for (const std::string& key : Keys(*page)) found.push_back(key);
        if (page->damage.has_value()) damages.push_back(*page->damage);
        done = page->done;
        query.cursor = page->cursor;
      }
    }
    int lost = 0;
    for (int i = 0; i < kHints; ++i) {
      const std::string key = absl::StrCat("key", i);
      const PartitionId partition = PartitionOf(key);
      const bool passed_over = std::any_of(damages.begin(), damages.end(), [partition](const auto& damage) {
        return damage.first <= partition && partition <= damage.last;
      });
      const bool readable = hints.Get(2, key) != "DATA_LOSS";
      lost += readable ? 0 : 1;
      const auto times = std::count(found.begin(), found.end(), key);
      EXPECT_LE(times, readable ? 1 : 0) << key;
      EXPECT_TRUE(passed_over || times == 1) << key << " is missing without a word";
    }
    EXPECT_GT(lost, 0);
    EXPECT_GT(found.size(), size_t{kHints * 3 / 4}) << shards << " shards";
  }

  // Once the other hints are delivered, the last one is far from where the reader starts.
  const std::string last = found.back();
  found.pop_back();
  std::vector<HintChange> changes;
  for (const std::string& key : found) changes.push_back(RemoveHint(2, key, std::string(100, '.')));
  ASSERT_TRUE(hints.Commit(std::move(changes)).ok());
  const auto page = hints.ReadPage({.target = MemberId(2), .bytes_max = 1 << 20, .items_max = 10});
  ASSERT_TRUE(page.ok()) << page.status();
  EXPECT_THAT(Keys(*page), ElementsAre(last));
}

// RocksDB would stop at the damage again and again. All readable hints stay, and the owners compare the rest (P18).
TEST_F(HintStoreTest, P18AStoreWithADamagedBlockIsReplacedWithItsReadableHints) {
  ASSERT_NO_FATAL_FAILURE(StoreWithADamagedBlock());
  hints.Close();
  const absl::Status opened = hints.Open();
  ASSERT_TRUE(opened.ok()) << opened;
  EXPECT_EQ(hints.base.tracer.Count("HintStoreDamaged"), 1);
  const std::map<PartitionId, MarkedPartition>& marks = hints.store->marks();
  EXPECT_LT(marks.size(), size_t{kPartitionCount / 2});
  int lost = 0;
  std::string kept;
  for (int i = 0; i < kHints; ++i) {
    const std::string key = absl::StrCat("key", i);
    if (hints.Get(2, key) != "(absent)") {
      kept = key;
      continue;
    }
    ++lost;
    const auto marked = marks.find(PartitionOf(key));
    ASSERT_NE(marked, marks.end()) << key << " is missing without a word";
    EXPECT_TRUE(marked->second.segments.all());
  }
  EXPECT_GT(lost, 0);
  EXPECT_LT(lost, kHints / 4);

  ASSERT_TRUE(hints.Commit({RemoveHint(2, kept, std::string(100, '.'))})->at(0).took_effect);
  hints.Close();
  ASSERT_TRUE(hints.Open().ok());
  EXPECT_EQ(hints.Get(2, kept), "(absent)") << "the damaged store is read only once";
  EXPECT_EQ(hints.base.tracer.Count("HintStoreDamaged"), 1);
}

TEST_F(HintStoreTest, P18AStoreThatCantBeOpenedMarksAllPartitions) {
  ASSERT_TRUE(hints.Commit({PutHint(2, "a", "one")}).ok());
  const std::string current = hints.base.options.data_dir + "/data/CURRENT";
  hints.Close();
  ASSERT_TRUE(hints.base.files->TruncateFile(current, 0));
  const absl::Status opened = hints.Open();
  ASSERT_TRUE(opened.ok()) << opened;
  EXPECT_EQ(hints.store->marks().size(), size_t{kPartitionCount});
  ASSERT_TRUE(hints.Commit({PutHint(2, "a", "two")}).ok());
  EXPECT_EQ(hints.Get(2, "a"), "two");
  hints.Close();
  ASSERT_TRUE(hints.base.files->TruncateFile(current, 0));
  const absl::Status again = hints.Open();
  EXPECT_TRUE(absl::IsDataLoss(again)) << again;
  EXPECT_THAT(std::string(again.message()), ::testing::HasSubstr("hints.damaged is there from an earlier damage"));
}

// The disk can't read the log. The hints in the tables stay.
TEST_F(HintStoreTest, P18ABadSectorInTheLogSparesTheTables) {
  ASSERT_TRUE(hints.Commit({PutHint(2, "a", "one")}).ok());
  hints.Close();
  ASSERT_TRUE(hints.Open().ok());  // by then the first hint lies in a table
  ASSERT_TRUE(hints.Commit({PutHint(2, "b", "two")}).ok());
  hints.Close();
  hints.base.plan = [](const SimIo& io) {
    return io.kind == sim::SimIoKind::kRead && io.path.ends_with(".log") ? SimFault::kError : SimFault::kNone;
  };
  const absl::Status opened = hints.Open();
  hints.base.plan = nullptr;
  ASSERT_TRUE(opened.ok()) << opened;
  EXPECT_EQ(hints.Get(2, "a"), "one");
  EXPECT_EQ(hints.Get(2, "b"), "(absent)");
  EXPECT_EQ(hints.store->marks().size(), size_t{kPartitionCount});
}

// The power fails during a flush, after RocksDB has noted the length of the log. Then the log is lost.
TEST_F(HintStoreTest, P18ALostLogSparesTheTables) {
  ASSERT_TRUE(hints.Commit({PutHint(2, "a", "one")}).ok());
  hints.Close();
  hints.base.options.flush_every_commits = 1;
  ASSERT_TRUE(hints.Open().ok());  // by then the first hint lies in a table
  hints.base.plan = [](const SimIo& io) {
    return io.kind == sim::SimIoKind::kCreate && io.path.ends_with(".sst") ? SimFault::kCrash : SimFault::kNone;
  };
  ASSERT_TRUE(hints.Commit({PutHint(2, "b", "two")}).ok());
  ASSERT_TRUE(hints.base.files->frozen());
  hints.base.plan = nullptr;
  hints.Crash(1);
  for (const std::string& log : hints.base.Files(".log")) ASSERT_TRUE(hints.base.files->TruncateFile(log, 0));
  const absl::Status opened = hints.Open();
  ASSERT_TRUE(opened.ok()) << opened;
  EXPECT_EQ(hints.Get(2, "a"), "one");
  EXPECT_EQ(hints.store->marks().size(), size_t{kPartitionCount});
}

// The power fails while the readable hints are copied. The next start goes on.
TEST_F(HintStoreTest, P18APowerLossDuringTheReplacementLosesNoReadableHint) {
  ASSERT_TRUE(hints.Commit({PutHint(2, "a", "one"), PutHint(2, "b", "two")}).ok());
  hints.Close();
  ASSERT_TRUE(hints.base.files->TruncateFile(hints.base.options.data_dir + "/FORMAT", 0));
  hints.base.plan = [](const SimIo& io) {
    return io.kind == sim::SimIoKind::kCreate && io.path.ends_with("/COPIED") ? SimFault::kCrash : SimFault::kNone;
  };
  EXPECT_FALSE(hints.Open().ok());
  hints.base.plan = nullptr;
  hints.Crash(1);
  const absl::Status opened = hints.Open();
  ASSERT_TRUE(opened.ok()) << opened;
  EXPECT_EQ(hints.Get(2, "a"), "one");
  EXPECT_EQ(hints.Get(2, "b"), "two");
  EXPECT_EQ(hints.base.tracer.Count("HintStoreDamaged"), 1);
}

TEST(HintFormatTest, StaysWhatItIs) {
  const HintKey key{MemberId(7), {PartitionOf("123456789"), BucketId(1), "123456789"}};
  const std::string bytes = EncodeHintKey(key);
  EXPECT_EQ(bytes, std::string("\0\0\0\x07\x31\xc3\0\0\0\x01", 10) + "123456789");
  EXPECT_EQ(*DecodeHintKey(bytes), key);
  const StoredHint hint{.object = "object", .needed = 2, .era = 0, .stored_at_ms = 5};
  const std::string value = EncodeStoredHint(bytes, hint);
  EXPECT_EQ(value.size() + bytes.size(), HintBytes(key, hint));
  auto decoded = DecodeStoredHint(bytes, value);
  ASSERT_TRUE(decoded.ok());
  EXPECT_EQ(decoded->object, "object");
  EXPECT_EQ(decoded->needed, 2u);
  EXPECT_EQ(decoded->stored_at_ms, 5);
}

TEST(HintFormatTest, EveryFlippedBitAndEveryCutIsSeen) {
  const std::string key = EncodeHintKey(HintFor(2, "a"));
  const std::string value = EncodeStoredHint(key, {.object = "object", .needed = 3, .stored_at_ms = 77});
  for (size_t i = 0; i < value.size(); ++i) {
    EXPECT_FALSE(DecodeStoredHint(key, value.substr(0, i)).ok()) << "cut at " << i;
    for (int bit = 0; bit < 8; ++bit) {
      std::string flipped = value;
      flipped[i] = static_cast<char>(flipped[i] ^ (1 << bit));
      EXPECT_FALSE(DecodeStoredHint(key, flipped).ok()) << "byte " << i;
    }
  }
  for (std::string bad : {"", "abc", "\0\0\0\0\0\0\0\0\0\1k"}) EXPECT_FALSE(DecodeHintKey(bad).ok());
}

// A failed sync is final, and acknowledged hints are there after a restart (P36).
TEST_F(HintStoreTest, AFailedSyncIsFinal) {
  ASSERT_TRUE(hints.Commit({PutHint(2, "a", "one")}).ok());
  bool failed = false;
  hints.base.plan = [&failed](const SimIo& io) {
    if (failed || io.kind != sim::SimIoKind::kSync || !io.path.ends_with(".log")) return SimFault::kNone;
    failed = true;
    return SimFault::kError;
  };
  EXPECT_FALSE(hints.Commit({PutHint(2, "b", "two")}).ok());
  EXPECT_FALSE(hints.Commit({PutHint(2, "c", "three")}).ok());
  EXPECT_FALSE(hints.store->health().ok());
  EXPECT_EQ(hints.base.fatal.size(), 1u);
  hints.base.plan = nullptr;
  hints.Crash(1);
  ASSERT_TRUE(hints.Open().ok());
  EXPECT_EQ(hints.Get(2, "a"), "one");
}

TEST_F(HintStoreTest, TwoProcessesCantShareIt) {
  auto second = OpenHintStore(hints.base.options, hints.base.workers, hints.base.tracer, [](absl::Status) {});
  EXPECT_EQ(second.status().code(), absl::StatusCode::kFailedPrecondition);
}

}  // namespace hint_store_test
}  // namespace henge::storage_test
