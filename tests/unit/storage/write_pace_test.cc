// How fast flushes and compactions may write.
#include "storage/rocksdb/database/write_pace.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/rate_limiter.h>
#include <rocksdb/utilities/stackable_db.h>

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>

#include "storage/rocksdb/database/opened_db.h"
#include "storage/rocksdb/database/rocks_options.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace write_pace_test {

// A database that only tells how much its compactions have to do.
class BusyDb final : public rocksdb::StackableDB {
 public:
  BusyDb() : StackableDB(static_cast<rocksdb::DB*>(nullptr)) {}

  using StackableDB::GetIntProperty;
  using StackableDB::GetProperty;
  bool GetProperty(rocksdb::ColumnFamilyHandle*, const rocksdb::Slice& property, std::string* value) override {
    *value = std::to_string(new_tables);
    return property == rocksdb::Slice("rocksdb.num-files-at-level0");
  }
  bool GetIntProperty(rocksdb::ColumnFamilyHandle*, const rocksdb::Slice& property, uint64_t* value) override {
    *value = property == rocksdb::Slice(rocksdb::DB::Properties::kNumImmutableMemTable) ? full_buffers : bytes;
    return true;
  }
  rocksdb::ColumnFamilyHandle* DefaultColumnFamily() const override { return nullptr; }

  int new_tables = 0;
  uint64_t bytes = 0;
  uint64_t full_buffers = 1;
};

class WritePaceTest : public ::testing::Test {
 protected:
  void Fill(const std::string& family = rocksdb::kDefaultColumnFamilyName) {
    rocksdb::MemTableInfo info{};
    info.cf_name = family;
    pace_.OnMemTableSealed(info);
  }
  void BeginFlushing(rocksdb::FlushReason reason = rocksdb::FlushReason::kWriteBufferFull) {
    flush_.cf_name = rocksdb::kDefaultColumnFamilyName;
    flush_.flush_reason = reason;
    pace_.OnFlushBegin(&db_, flush_);
  }
  void Flush() {
    Fill();
    BeginFlushing();
    pace_.OnFlushCompleted(&db_, flush_);
  }

  rocksdb::Options OptionsOf(const StoreOptions& wanted) {
    return MakeRocksOptions(wanted, rocksdb::Env::Default(), MakeBlockCache(wanted),
                            std::make_shared<StickyStatus>(tracer_, nullptr));
  }

  BusyDb db_;
  WritePace pace_{*rocksdb::Env::Default()};
  rocksdb::FlushJobInfo flush_{};
  RecordingTracer tracer_;
};

TEST_F(WritePaceTest, AFlushHurriesOnceTheNextBufferIsFull) {
  EXPECT_TRUE(pace_.hurries()) << "a start needs its tables soon";
  Fill();
  BeginFlushing();
  EXPECT_FALSE(pace_.hurries());
  Fill("leaves");
  EXPECT_FALSE(pace_.hurries());
  Fill();
  EXPECT_TRUE(pace_.hurries());
  pace_.OnFlushCompleted(&db_, flush_);
  Flush();
  Fill();
  EXPECT_FALSE(pace_.hurries()) << "the flush of this buffer has yet to begin";
}

TEST_F(WritePaceTest, AFlushHurriesIfFurtherBuffersAreFullAtItsStart) {
  Flush();
  db_.full_buffers = 2;
  BeginFlushing();
  EXPECT_TRUE(pace_.hurries());
}

TEST_F(WritePaceTest, OnlyAFlushThatSomebodyWaitsForHurries) {
  Flush();
  BeginFlushing(rocksdb::FlushReason::kManualFlush);
  EXPECT_TRUE(pace_.hurries());
  pace_.OnFlushCompleted(&db_, flush_);
  EXPECT_FALSE(pace_.hurries());
}

TEST_F(WritePaceTest, WhatWaitsGoesOnOnceThereIsAHurry) {
  Flush();
  constexpr int64_t kBytesOfADay = int64_t{1} << 42;
  std::thread writer([this] {
    for (int i = 0; i < 3; ++i) pace_.limiter()->Request(kBytesOfADay, rocksdb::Env::IO_HIGH, nullptr);
  });
  while (pace_.limiter()->GetTotalRequests() < 2) std::this_thread::yield();
  BeginFlushing(rocksdb::FlushReason::kManualFlush);
  writer.join();
  EXPECT_EQ(pace_.limiter()->GetTotalRequests(), 2) << "the third one had no reason to wait";
}

TEST_F(WritePaceTest, CompactionsHurryOnceTheyAreBehind) {
  Flush();
  db_.new_tables = 19;
  pace_.OnCompactionBegin(&db_, {});
  EXPECT_FALSE(pace_.hurries());
  db_.new_tables = 20;
  pace_.OnCompactionBegin(&db_, {});
  EXPECT_TRUE(pace_.hurries());
  Flush();
  EXPECT_TRUE(pace_.hurries());
  db_.new_tables = 0;
  Flush();
  EXPECT_FALSE(pace_.hurries());
  db_.bytes = uint64_t{20} << 30;
  Flush();
  EXPECT_TRUE(pace_.hurries());
}

TEST_F(WritePaceTest, TheCalmRateFollowsTheFlushes) {
  const int64_t least = pace_.limiter()->GetBytesPerSecond();
  flush_.table_properties.data_size = uint64_t{100} << 30;
  Flush();
  EXPECT_GT(pace_.limiter()->GetBytesPerSecond(), least);
  flush_.table_properties.data_size = 0;
  Flush();
  EXPECT_EQ(pace_.limiter()->GetBytesPerSecond(), least);
}

// RocksDB aborts if a request exceeds the limit, which it has read before.
TEST_F(WritePaceTest, TheLargestRequestStaysTheSame) {
  const int64_t largest = pace_.limiter()->GetSingleBurstBytes();
  pace_.limiter()->Request(largest, rocksdb::Env::IO_LOW, nullptr);
  Flush();
  EXPECT_EQ(pace_.limiter()->GetSingleBurstBytes(), largest);
  pace_.limiter()->Request(largest, rocksdb::Env::IO_LOW, nullptr);
  EXPECT_EQ(pace_.limiter()->GetTotalRequests(), 1) << "the first one could not wait";
}

TEST_F(WritePaceTest, TablesAreWrittenAtThisPaceExceptInSimulatedStores) {
  StoreOptions wanted;
  wanted.deterministic = true;
  EXPECT_TRUE(OptionsOf(wanted).rate_limiter == nullptr);
  wanted.deterministic = false;
  const rocksdb::Options options = OptionsOf(wanted);
  ASSERT_TRUE(options.rate_limiter != nullptr);

  std::string folder = (std::filesystem::temp_directory_path() / "henge_pace_XXXXXX").string();
  ASSERT_NE(mkdtemp(folder.data()), nullptr);
  OpenedDb opened = nullptr;
  ASSERT_TRUE(rocksdb::DB::Open(options, folder + "/data", &opened).ok());
  std::unique_ptr<rocksdb::DB> real = TakeOpened(&opened);
  const std::string value(2000, 'v');
  ASSERT_TRUE(real->Put(rocksdb::WriteOptions(), "key", value).ok());
  EXPECT_EQ(options.rate_limiter->GetTotalBytesThrough(), 0) << "the log never waits";
  ASSERT_TRUE(real->Flush(rocksdb::FlushOptions()).ok());
  EXPECT_GT(options.rate_limiter->GetTotalBytesThrough(), 2000);
  EXPECT_TRUE(real->Close().ok());
  real.reset();
  std::filesystem::remove_all(folder);
}

}  // namespace write_pace_test
}  // namespace henge::storage_test
