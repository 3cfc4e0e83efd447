// Tests the RocksDB rows that the shards prepare for the commit thread, and the write-ahead log that this thread
// writes.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "core/runtime/xoshiro.h"
#include "tests/unit/storage/test_support.h"

// No public header of RocksDB declares this function. The linker redirects the test's calls to it just as it redirects
// RocksDB's own.
namespace rocksdb::crc32c {
uint32_t Extend(uint32_t crc, const char* data, size_t size);
}  // namespace rocksdb::crc32c

namespace henge::storage_test {
namespace commit_rows_test {

uint32_t CrcBitByBit(std::string_view bytes) {
  uint32_t state = UINT32_MAX;
  for (const char byte : bytes) {
    state ^= static_cast<uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) state = (state >> 1) ^ (state % 2 * 0x82f63b78);
  }
  return ~state;
}

TEST(CommitRowsTest, TheChecksumOfTheLogIsCrc32cForEachLengthAndAlignment) {
  using rocksdb::crc32c::Extend;
  EXPECT_EQ(Extend(0, "123456789", 9), 0xe3069283);
  Xoshiro random(1);
  for (std::string bytes; bytes.size() < 100; bytes += static_cast<char>(random.Next64())) {
    for (size_t cut = 0; cut <= bytes.size(); ++cut) {
      ASSERT_EQ(Extend(Extend(0, bytes.data(), cut), bytes.data() + cut, bytes.size() - cut), CrcBitByBit(bytes));
    }
  }
}

TEST(CommitRowsTest, TheLastRecordOfAKeyWinsWithinAJobAndAmongTheJobsOfAGroup) {
  constexpr int kJobs = 7;
  SimStore store;
  ASSERT_TRUE(store.Open().ok());
  for (int job = 0; job < kJobs; ++job) {
    std::vector<CommitItem> items;
    for (int key = job; key < kJobs; ++key) {
      items.push_back(Item(absl::StrCat(key), "replaced"));
      items.push_back(Item(absl::StrCat(key), absl::StrCat("of job ", job)));
    }
    store.engine->Commit(std::move(items), store.loop, [](auto&&...) {});
  }
  store.Settle();
  for (int key = 0; key < kJobs; ++key) EXPECT_EQ(store.Get(absl::StrCat(key)), absl::StrCat("of job ", key));
}

}  // namespace commit_rows_test
}  // namespace henge::storage_test
