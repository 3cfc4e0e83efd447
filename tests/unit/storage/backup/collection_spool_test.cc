// Tests the spool in which a restore keeps the records of collections: in memory, on the disk, and on a full disk.
#include "storage/backup/collection_spool.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket.h"
#include "core/model/ring/slot.h"
#include "storage/records/key_format.h"
#include "tests/unit/core/model/model_samples.h"

namespace henge {
namespace collection_spool_test {

class CollectionSpoolTest : public ::testing::Test {
 public:
  CollectionSpoolTest() {
    for (uint32_t i = 0; i < 600; ++i) {
      const RecordKey key{PartitionOf("a"), BucketId(i % 3 == 0 ? 1 : 1 | kPageBucketBit), absl::StrCat("{a}", i)};
      records[StorageKey(key)] = {key, ObjectOf({}, {ValueOf(DotOf(1, 1), key.key)}), Era(i)};
    }
  }
  ~CollectionSpoolTest() override { DropScratch(place); }

  // Fills a spool, and checks that each record that it accepted can be read back. Returns the number of those records.
  size_t FillAndRead(size_t memory_bytes) {
    CollectionSpool spool(place, memory_bytes);
    size_t taken = 0;
    for (const auto& [key, record] : records) {
      EXPECT_TRUE(spool.Add(record).ok());
      if (!spool.is_full()) ++taken;
    }
    size_t seen = 0;
    for (const auto& [key, record] : records) {
      const auto found = (IsPageBucket(record.key.bucket) ? spool.Find(record.key) : spool.NextHead()).value();
      EXPECT_EQ(found.has_value(), seen++ < taken);
      if (!found.has_value()) continue;
      EXPECT_EQ(StorageKey(found->key), key);
      EXPECT_EQ(found->object.Encode(), record.object.Encode());
      EXPECT_EQ(found->era, record.era);
    }
    EXPECT_FALSE(spool.NextHead().value().has_value());
    return taken;
  }

  BackupPlace place{.scratch = absl::StrCat(::testing::TempDir(), "henge_spool_", getpid())};
  std::map<std::string, CollectionSpool::Record> records;
};

TEST_F(CollectionSpoolTest, ALargeOneGoesToTheDiskAndLeavesNothingThere) {
  EXPECT_EQ(FillAndRead(5000), records.size());
  EXPECT_FALSE(std::filesystem::exists(place.scratch));
}

TEST_F(CollectionSpoolTest, WithoutRoomOnTheDiskItKeepsWhatFitsIntoMemory) {
  place.data_free_bytes_kept = uint64_t{1} << 60;
  EXPECT_EQ(FillAndRead(CollectionSpool::kMemoryBytes), records.size());
  EXPECT_LT(FillAndRead(5000), records.size());
}

}  // namespace collection_spool_test
}  // namespace henge
