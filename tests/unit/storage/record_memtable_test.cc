// The memtable of the records is held to RocksDB's own: both get the same writes, and must give the same answers.
#include "storage/rocksdb/memtable/record_memtable.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/memtablerep.h>

#include <atomic>
#include <thread>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/runtime/xoshiro.h"
#include "storage/rocksdb/database/opened_db.h"

namespace henge::storage_test {
namespace record_memtable_test {

class Database {
 public:
  // Null: RocksDB's own memtables.
  explicit Database(std::shared_ptr<rocksdb::MemTableRepFactory> memtables) {
    rocksdb::Options options;
    options.env = env_.get();
    options.create_if_missing = true;
    options.allow_concurrent_memtable_write = false;
    if (memtables != nullptr) options.memtable_factory = std::move(memtables);
    OpenedDb opened = nullptr;
    const rocksdb::Status status = rocksdb::DB::Open(options, "/db", &opened);
    EXPECT_TRUE(status.ok()) << status.ToString();
    db_ = TakeOpened(&opened);
  }

  rocksdb::DB* operator->() const { return db_.get(); }
  std::unique_ptr<rocksdb::Iterator> Iterate() const {
    return std::unique_ptr<rocksdb::Iterator>(db_->NewIterator({}));
  }
  std::string Get(const std::string& key) const {
    std::string value;
    const rocksdb::Status status = db_->Get({}, key, &value);
    return status.ok() ? value : status.ToString();
  }

 private:
  const std::unique_ptr<rocksdb::Env> env_{rocksdb::NewMemEnv(rocksdb::Env::Default())};
  std::unique_ptr<rocksdb::DB> db_;
};

// Of 0 to 5 bytes, from few that lie at the borders of buckets, of partitions and of the metadata.
std::string DrawKey(Random& random) {
  constexpr uint8_t kBytes[] = {0x00, 0x01, 0x0f, 0x10, 0x3f, 0x40, 0x80, 0xff};
  std::string key(random.Next64() % 6, 0);
  for (char& byte : key) byte = static_cast<char>(kBytes[random.Next64() % std::size(kBytes)]);
  return key;
}

std::string Shown(const rocksdb::Iterator& at) {
  return at.Valid() ? absl::StrCat(absl::BytesToHexString(at.key().ToString()), "=", at.value().ToString()) : "end";
}

void Move(rocksdb::Iterator& at, uint64_t how, const std::string& key) {
  switch (how % (at.Valid() ? 16 : 4)) {
    case 0:
      return at.SeekToFirst();
    case 1:
      return at.SeekToLast();
    case 2:
      return at.Seek(key);
    case 3:
      return at.SeekForPrev(key);
    default:
      return how % 2 == 0 ? at.Next() : at.Prev();
  }
}

// By the size of the write buffer: one bucket, fewer than a word of bits, and those of the largest buffer.
class RecordMemtableTest : public testing::TestWithParam<size_t> {
 protected:
  void Put(const std::string& key, const std::string& value) {
    for (const Database* db : {&ours_, &theirs_}) ASSERT_TRUE((*db)->Put({}, key, value).ok());
  }

  void ExpectSameAnswers(int moves) {
    const auto ours = ours_.Iterate(), theirs = theirs_.Iterate();
    for (int i = 0; i < moves; ++i) {
      const std::string key = DrawKey(random_);
      ASSERT_EQ(ours_.Get(key), theirs_.Get(key)) << absl::BytesToHexString(key);
      const uint64_t how = random_.Next64();
      Move(*ours, how, key);
      Move(*theirs, how, key);
      ASSERT_EQ(Shown(*ours), Shown(*theirs)) << "move " << how % 16 << " with " << absl::BytesToHexString(key);
    }
  }

  void ExpectSameRecords() {
    const auto ours = ours_.Iterate(), theirs = theirs_.Iterate();
    for (ours->SeekToFirst(), theirs->SeekToFirst(); theirs->Valid(); ours->Next(), theirs->Next()) {
      ASSERT_EQ(Shown(*ours), Shown(*theirs));
    }
    EXPECT_FALSE(ours->Valid());
  }

  Xoshiro random_{7};
  Database ours_{MakeRecordMemtables(GetParam())};
  Database theirs_{nullptr};
};

TEST_P(RecordMemtableTest, AnswersAsRocksDbsOwnFromEmptyToFullAndAfterAFlush) {
  for (int writes = 1; writes <= 8192; writes *= 2) {
    ASSERT_NO_FATAL_FAILURE(ExpectSameAnswers(500)) << "before " << writes << " more writes";
    for (int i = 0; i < writes; ++i) {
      Put(DrawKey(random_), absl::StrCat(writes, "/", i));
      const std::string deleted = DrawKey(random_);
      if (i % 4 != 3) continue;
      for (const Database* db : {&ours_, &theirs_}) ASSERT_TRUE((*db)->Delete({}, deleted).ok());
    }
  }
  ExpectSameRecords();
  ASSERT_TRUE(ours_->Flush({}).ok());
  ExpectSameRecords();
}

TEST_P(RecordMemtableTest, TakesSortedRunsBetweenOlderKeys) {
  for (const int step : {7, 3, 1}) {
    for (int i = 0; i < 3000; i += step) Put(absl::StrCat("\x01\x01\x01\x01", 10'000 + i), absl::StrCat(step));
  }
  ExpectSameRecords();
}

// `henge status` and the plans of moves count this size as data.
TEST_P(RecordMemtableTest, UnusedBucketsDoNotCountAsData) {
  Put("k", "v");
  uint64_t bytes = 0;
  ASSERT_TRUE(ours_->GetIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &bytes));
  EXPECT_LT(bytes, 64u << 10);
}

TEST_P(RecordMemtableTest, AReaderFindsAllThatWasWrittenBeforeItBeganWhileMoreIsWritten) {
  constexpr int kWrites = 20'000;
  const auto key_of = [](int i) {
    return absl::StrCat(std::string(1, static_cast<char>(i * 37 % 64)), i * 7919 % kWrites);
  };
  std::atomic<int> written = 0;
  std::jthread writer([&] {
    for (int i = 0; i < kWrites; written = ++i) EXPECT_TRUE(ours_->Put({}, key_of(i), "v").ok());
  });
  for (int before = 0; before < kWrites;) {
    before = written;
    int found = 0;
    const auto at = ours_.Iterate();
    for (at->SeekToFirst(); at->Valid(); at->Next()) ++found;
    ASSERT_GE(found, before);
    for (int i = std::max(0, before - 100); i < before; ++i) ASSERT_EQ(ours_.Get(key_of(i)), "v");
  }
}

INSTANTIATE_TEST_SUITE_P(Buffers, RecordMemtableTest, testing::Values(1, size_t{16} << 10, size_t{64} << 20));

}  // namespace record_memtable_test
}  // namespace henge::storage_test
