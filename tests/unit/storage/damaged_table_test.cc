// Damage that RocksDB 7.8 hides, or spreads to other keys, unless it is read in the right way
// (docs/internals/dependencies.md).
#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/rocksdb/database/opened_db.h"
#include "storage/rocksdb/database/rocks_options.h"
#include "tests/unit/storage/hint_test_support.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace damaged_table_test {

constexpr int kRecords = 600;

// All lie in one partition.
std::string NameOf(int i) { return absl::StrCat("{tag}", i); }

// Compacts a closed store into several tables of one level, and flips a bit in the first block of the second table.
void DamageStartOfSecondTable(SimStore& store) {
  const std::string path = store.options.data_dir + "/data";
  std::string findings;
  rocksdb::Options options = MakeInspectOptions(store.options, &store.env, &findings);
  options.disable_auto_compactions = true;
  options.enable_blob_files = false;
  std::vector<std::string> names;
  ASSERT_TRUE(rocksdb::DB::ListColumnFamilies(options, path, &names).ok());
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  families.reserve(names.size());
  for (const std::string& name : names) families.emplace_back(name, options);
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  OpenedDb opened = nullptr;
  ASSERT_EQ(rocksdb::DB::Open(options, path, families, &handles, &opened).ToString(), "OK");
  std::unique_ptr<rocksdb::DB> db = TakeOpened(&opened);
  for (rocksdb::ColumnFamilyHandle* handle : handles) ASSERT_TRUE(db->DestroyColumnFamilyHandle(handle).ok());
  rocksdb::ColumnFamilyMetaData before;
  db->GetColumnFamilyMetaData(&before);
  rocksdb::CompactionOptions small;
  small.compression = rocksdb::kNoCompression;
  small.output_file_size_limit = 20 << 10;
  std::vector<std::string> tables;
  ASSERT_TRUE(db->CompactFiles(small, {before.levels[0].files.at(0).name}, 1, -1, &tables).ok());
  db.reset();
  ASSERT_GE(tables.size(), 3u);
  ASSERT_TRUE(store.files->FlipBit(tables[1], 20, 0));
}

class DamagedTableTest : public ::testing::Test {
 protected:
  void Prepare() {
    ASSERT_TRUE(store.Open().ok());
    std::vector<CommitItem> items;
    items.reserve(kRecords);
    for (int i = 0; i < kRecords; ++i) items.push_back(Item(NameOf(i), std::string(100, 'v')));
    ASSERT_TRUE(store.Commit(std::move(items)).ok());
    store.Close();
    ASSERT_NO_FATAL_FAILURE(DamageStartOfSecondTable(store));
    ASSERT_TRUE(store.Open().ok());
  }

  SimStore store;
  const PartitionId partition = PartitionOf(NameOf(0));
};

TEST_F(DamagedTableTest, AScanFailsAtTheFirstBlockOfATable) {
  ASSERT_NO_FATAL_FAILURE(Prepare());
  const absl::StatusOr<StoreEngine::Page> page = store.Scan(partition, "", size_t{1} << 20);
  ASSERT_FALSE(page.ok()) << page->items.size() << " of " << kRecords << " records";
  EXPECT_EQ(page.status().code(), absl::StatusCode::kDataLoss);
  EXPECT_EQ(store.engine->figures().unreadable, 1u);
}

TEST_F(DamagedTableTest, TreesThatLackRecordsAreNotMadeInSilence) {
  ASSERT_NO_FATAL_FAILURE(Prepare());
  ASSERT_TRUE(store.engine->OpenTrees(ClusterId(7)).ok());
  EXPECT_EQ(store.tracer.Count("PartitionUnreadable"), 1);
}

TEST_F(DamagedTableTest, ALargeValueIsReadBesideAKeyWhoseTableCannotBeOpened) {
  store.options.open_files_max = 20;  // so that the start doesn't open all tables
  ASSERT_NO_FATAL_FAILURE(Prepare());
  for (const std::string& table : store.Files(".sst")) {
    ASSERT_TRUE(store.files->FlipBit(table, store.files->Bytes(table)->size() - 1, 0));
  }
  const std::string large(100 << 10, 'x');
  ASSERT_TRUE(store.Put("large", large).ok());
  ASSERT_EQ(store.Files(".blob").size(), 1u);
  int damaged = 0;
  while (damaged < kRecords && !absl::StrContains(store.Read(Key(NameOf(damaged))).status().message(), "magic")) {
    ++damaged;
  }
  std::vector<StoreEngine::ReadResult> results;
  store.engine->ReadBlocking({Key(NameOf(damaged)), Key("large")}, store.loop,
                             [&results](auto read) { results = std::move(read); });
  store.Settle();
  EXPECT_EQ(results.at(0).status().code(), absl::StatusCode::kDataLoss);
  ASSERT_TRUE(results.at(1).ok()) << results[1].status();
  EXPECT_TRUE(results[1]->value().object == large);
}

// The blocks of its filter and its index are read on demand, like those of its records.
TEST_F(DamagedTableTest, NoDamagedPlaceOfATableMakesARecordSeemAbsent) {
  constexpr int kMany = 5000;
  store.options.block_cache_bytes = 1;
  ASSERT_TRUE(store.Open().ok());
  std::vector<CommitItem> items;
  items.reserve(kMany);
  for (int i = 0; i < kMany; ++i) items.push_back(Item(absl::StrCat(NameOf(i), std::string(200, 'k')), "v"));
  ASSERT_TRUE(store.Commit(items).ok());
  store.Close();
  ASSERT_TRUE(store.Open().ok());
  const auto size_of = [this](const std::string& file) { return store.files->Bytes(file)->size(); };
  const std::string table = std::ranges::max(store.Files(".sst"), {}, size_of);
  int failed_scans = 0;
  for (size_t before_end = 100; before_end < 50'000; before_end += 700) {
    ASSERT_TRUE(store.files->FlipBit(table, size_of(table) - before_end, 0));
    const absl::StatusOr<StoreEngine::Page> page = store.Scan(partition, "", size_t{1} << 30);
    EXPECT_TRUE(page.ok() ? page->items.size() == kMany : absl::IsDataLoss(page.status())) << before_end;
    failed_scans += page.ok() ? 0 : 1;
    for (size_t i = 0; i < items.size(); i += 50) {
      const StoreEngine::ReadResult read = store.Read(items[i].key);
      EXPECT_TRUE(read.ok() ? read->has_value() : absl::IsDataLoss(read.status())) << before_end;
    }
    ASSERT_TRUE(store.files->FlipBit(table, size_of(table) - before_end, 0));
  }
  EXPECT_GT(failed_scans, 0);
}

TEST(DamagedHintTableTest, HintsBehindTheFirstBlockOfATableAreNotForgotten) {
  SimHints hints;
  ASSERT_TRUE(hints.Open().ok());
  std::vector<HintChange> changes;
  changes.reserve(kRecords);
  for (int i = 0; i < kRecords; ++i) changes.push_back(PutHint(1, absl::StrCat("key", i), std::string(100, 'v')));
  ASSERT_TRUE(hints.Commit(std::move(changes)).ok());
  hints.Close();
  ASSERT_NO_FATAL_FAILURE(DamageStartOfSecondTable(hints.base));
  ASSERT_TRUE(hints.Open().ok());
  EXPECT_LT(hints.store->figures().hints, uint64_t{kRecords});
  EXPECT_GT(hints.store->figures().hints, uint64_t{kRecords} * 9 / 10) << "only one block is lost";
  EXPECT_FALSE(hints.store->marks().empty()) << "its partitions are compared";
}

}  // namespace damaged_table_test
}  // namespace henge::storage_test
