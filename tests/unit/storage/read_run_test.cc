// What is read ahead in a blob file.
#include "storage/rocksdb/database/read_run.h"

#include <gtest/gtest.h>

namespace henge::read_run_test {

constexpr uint64_t kValue = 4200;

TEST(ReadRunTest, ReadsOfSingleKeysReadNothingAhead) {
  ReadRun run;
  for (const uint64_t place : {900, 17, 400, 401, 3, 2, 2, 700})
    EXPECT_EQ(run.NoteRead(place * kValue, kValue, ReadRun::kGapBytesMax).bytes, 0u);
}

TEST(ReadRunTest, ARunNeedsFewReadsOfTheDiskDespiteGapsAndOtherReaders) {
  ReadRun run;
  uint64_t read_until = 0;
  int disk_reads = 0;
  for (uint64_t place = 0; place < 1000; place += 1 + place % 3) {
    const ReadRun::Ahead ahead = run.NoteRead(place * kValue, kValue, ReadRun::kGapBytesMax);
    if (ahead.bytes > 0) read_until = ahead.offset + ahead.bytes;
    ASSERT_LE(read_until, (place + 1) * kValue + ReadRun::kAheadBytesMax);
    disk_reads += ahead.bytes > 0 || read_until < (place + 1) * kValue ? 1 : 0;
    if (place > 10) run.NoteRead((90'000 - 50 * place) * kValue, kValue, ReadRun::kGapBytesMax);
  }
  EXPECT_LT(disk_reads, 100) << "of 500 values";
}

TEST(ReadRunTest, ASparseReaderReadsAheadOnlyWhereItTakesEveryValue) {
  ReadRun run;
  for (uint64_t place = 0; place < 100; place += 2) EXPECT_EQ(run.NoteRead(place * kValue, kValue, 0).bytes, 0u);
  uint64_t ahead = 0;
  for (uint64_t place = 100; place < 200; ++place) ahead += run.NoteRead(place * kValue, kValue, 0).bytes;
  EXPECT_GT(ahead, 90 * kValue);
}

}  // namespace henge::read_run_test
