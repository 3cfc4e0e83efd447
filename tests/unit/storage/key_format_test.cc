#include "storage/records/key_format.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <tuple>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "core/model/ring/scan_position.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace key_format_test {

RecordKey KeyOf(std::string key, uint32_t bucket) { return {PartitionOf(key), BucketId(bucket), key}; }

std::string Hex(std::string_view bytes) { return absl::BytesToHexString(AbslText(bytes)); }

// Stored data has these keys, so the bytes must never change.
TEST(KeyFormatTest, StorageKeysHaveTheBytesOfTheFormat) {
  EXPECT_EQ(Hex(StorageKey(KeyOf("123456789", 1))), "31c3ca00000001313233343536373839");
  EXPECT_EQ(Hex(StorageKey(KeyOf("user:{42}:name", 0x01020304))), "1f404a01020304757365723a7b34327d3a6e616d65");
  EXPECT_EQ(Hex(StorageKey(KeyOf(std::string("\0\xff", 2), 7))), "1ef0460000000700ff");
  EXPECT_EQ(Hex(MetaKey("store_id")), "ff6d6574612f73746f72655f6964");
  EXPECT_EQ(Hex(PartitionBegin(PartitionId(0x1234))), "1234");
  EXPECT_EQ(Hex(PartitionEnd(PartitionId(16383))), "4000");
}

TEST(KeyFormatTest, ParsingGivesBackTheKey) {
  for (const RecordKey& key : {KeyOf("a", 1), KeyOf(std::string(4096, 'k'), 0xffffffff), KeyOf("{tag}x", 3)}) {
    absl::StatusOr<RecordKey> parsed = ParseStorageKey(StorageKey(key));
    ASSERT_TRUE(parsed.ok()) << parsed.status();
    EXPECT_EQ(*parsed, key);
  }
}

TEST(KeyFormatTest, AKeyUnderAWrongPartitionOrSegmentIsRefused) {
  std::string bytes = StorageKey(KeyOf("123456789", 1));
  for (size_t at : {0, 1, 2}) {
    std::string damaged = bytes;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    EXPECT_EQ(ParseStorageKey(damaged).status().code(), absl::StatusCode::kDataLoss) << at;
  }
  EXPECT_EQ(ParseStorageKey(bytes.substr(0, 6)).status().code(), absl::StatusCode::kDataLoss);
}

TEST(KeyFormatTest, ByteOrderIsPartitionSegmentBucketKey) {
  std::vector<std::pair<std::string, std::tuple<uint16_t, uint8_t, uint32_t, std::string>>> keys;
  for (uint32_t i = 0; i < 3000; ++i) {
    // Few partitions and buckets, so that each part of the key decides some order. Some keys have bytes over 0x7f.
    RecordKey key = KeyOf(absl::StrCat("{t", i % 3, "}", i, i % 2 == 0 ? "\xf0" : ""), 1 + i % 2 * 255);
    keys.emplace_back(StorageKey(key), std::make_tuple(key.partition.value(), SegmentOf(key.bucket, key.key),
                                                       key.bucket.value(), key.key));
  }
  std::sort(keys.begin(), keys.end());
  EXPECT_TRUE(
      std::is_sorted(keys.begin(), keys.end(), [](const auto& a, const auto& b) { return a.second < b.second; }));
}

TEST(KeyFormatTest, APartitionIsOneRangeAndMetadataLiesBehindAll) {
  RecordKey key = KeyOf("{a}1", 0xffffffff);
  EXPECT_LE(PartitionBegin(key.partition), StorageKey(key));
  EXPECT_LT(StorageKey(key), PartitionEnd(key.partition));
  EXPECT_EQ(PartitionEnd(PartitionId(7)), PartitionBegin(PartitionId(8)));
  EXPECT_LT(PartitionEnd(PartitionId(16383)), MetaKey(""));
}

// A node that cuts a page makes the cursor itself, and the replicas must understand it.
TEST(KeyFormatTest, AScanPositionIsTheStorageKey) {
  for (const uint32_t bucket : {1u, 0x80c0e0f0u}) {
    for (const std::string key : {"a", "{tag}b", "\xff\xfe"}) {
      EXPECT_EQ(ScanPositionOf(BucketId(bucket), key), StorageKey({PartitionOf(key), BucketId(bucket), key}));
    }
  }
}

}  // namespace key_format_test
}  // namespace henge
