// What is read ahead in a blob file.
#include "storage/rocksdb/database/read_runs.h"

#include <gtest/gtest.h>

#include <set>

namespace henge::read_runs_test {

constexpr uint64_t kValue = 4200;

// Counts the reads of the disk for a file whose page cache never loses anything.
class ReadRunsTest : public testing::Test {
 protected:
  void Read(uint64_t place) {
    const ReadRuns::Ahead ahead = runs_.NoteRead(place * kValue, kValue);
    EXPECT_LE(ahead.offset + ahead.bytes, (place + 1) * kValue + ReadRuns::kAheadBytesMax);
    for (uint64_t at = ahead.offset / kValue; at < (ahead.offset + ahead.bytes) / kValue; ++at) cached_.insert(at);
    const bool missed = cached_.insert(place).second;
    disk_reads_ += missed || ahead.bytes > 0 ? 1 : 0;
    ahead_bytes_ += ahead.bytes;
  }

  ReadRuns runs_;
  std::set<uint64_t> cached_;
  int disk_reads_ = 0;
  uint64_t ahead_bytes_ = 0;
};

TEST_F(ReadRunsTest, ReadsOfSingleKeysReadNothingAhead) {
  for (const uint64_t place : {900, 17, 400, 401, 3, 2, 2, 2, 700}) Read(place);
  EXPECT_EQ(ahead_bytes_, 0u);
}

TEST_F(ReadRunsTest, ARunNeedsFewReadsOfTheDiskDespiteGaps) {
  for (uint64_t place = 0; place < 900; ++place) {
    if (place % 3 != 2) Read(place);
  }
  EXPECT_LT(disk_reads_, 120) << "of 600 values";
}

TEST_F(ReadRunsTest, ReadersThatTakeTurnsKeepTheirRuns) {
  for (uint64_t place = 0; place < 500; ++place) {
    for (const uint64_t begin : {0, 10'000, 20'000}) Read(begin + place);
  }
  EXPECT_LT(disk_reads_, 200) << "of 1500 values";
}

TEST_F(ReadRunsTest, ARunOutlastsManyReadsOfSingleKeys) {
  uint64_t singles = 0;
  for (uint64_t place = 0; place < 500; ++place) {
    Read(place);
    for (int i = 0; i < 20 && place > 2; ++i) Read(10'000 + 100 * singles++);
  }
  EXPECT_LT(disk_reads_, singles + 70);
}

TEST_F(ReadRunsTest, ARunMayBeSomewhatOutOfOrder) {
  for (uint64_t place = 0; place < 1000; place += 4) {
    for (const uint64_t next : {3, 0, 1, 2}) Read(place + next);
  }
  EXPECT_LT(disk_reads_, 150) << "of 1000 values";
}

TEST_F(ReadRunsTest, AReaderThatPassesOverMostValuesReadsNothingAhead) {
  for (uint64_t place = 0; place < 300; place += 3) Read(place);
  EXPECT_EQ(ahead_bytes_, 0u);
}

}  // namespace henge::read_runs_test
