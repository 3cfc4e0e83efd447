#include "core/model/ring/stored_key.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

using PartitionTags = std::array<std::array<char, kPartitionTagBytes>, kPartitionCount>;

// Finds a two-byte hash tag for each partition. Four pairs of bytes hash to each partition, and its tag is the greatest
// of those pairs that has no '}'.
PartitionTags FindPartitionTags() {
  PartitionTags tags{};
  for (uint32_t number = 0; number <= UINT16_MAX; ++number) {
    const std::array<char, kPartitionTagBytes> tag = {'{', static_cast<char>(number >> 8), static_cast<char>(number),
                                                      '}'};
    if (tag[1] != '}' && tag[2] != '}') tags[PartitionOf({tag.data(), tag.size()}).value()] = tag;
  }
  return tags;
}

}  // namespace

std::string_view PartitionTag(PartitionId partition) {
  static const PartitionTags kTags = FindPartitionTags();
  return {kTags[partition.value()].data(), kPartitionTagBytes};
}

RecordKey StoredKey(const Bucket& bucket, std::string_view key) {
  RecordKey stored{bucket.tablets.PartitionOfKey(key), bucket.id, ""};
  if (!bucket.tablets.is_per_slot()) stored.key = PartitionTag(stored.partition);
  stored.key += key;
  return stored;
}

std::string_view ClientKey(const Bucket& bucket, std::string_view stored) {
  return bucket.tablets.is_per_slot() ? stored : stored.substr(std::min(stored.size(), kPartitionTagBytes));
}

RecordKey KeyInTablet(PartitionId partition, BucketId bucket, std::string_view key) {
  return {partition, bucket, std::string(PartitionTag(partition)).append(key)};
}

RecordKey KeyInTarget(const TabletSplit& split, BucketId bucket, std::string_view key) {
  return KeyInTablet(split.Halves().front().HasSlot(PartitionOf(key).value()) ? split.low : split.high, bucket, key);
}

absl::Status CheckKeyFits(const Bucket& bucket, std::string_view key) {
  const size_t bytes_max = kKeyBytesMax - (bucket.tablets.is_together() ? kPartitionTagBytes : 0);
  if (key.size() > bytes_max)
    return absl::InvalidArgumentError(absl::StrCat("the key has ", key.size(), " bytes, the limit is ", bytes_max));
  if (key.empty() && !bucket.tablets.is_together())
    return absl::InvalidArgumentError("a key of a spread bucket can't be empty");
  return absl::OkStatus();
}

bool LooksTagged(std::string_view stored) {
  return stored.size() >= kPartitionTagBytes && stored.front() == '{' && stored[kPartitionTagBytes - 1] == '}';
}

absl::Status CheckStoredKey(std::string_view stored) {
  return LooksTagged(stored) && stored.size() <= kStoredKeyBytesMax ? absl::OkStatus() : CheckKey(stored);
}

RecordKey NumberedKeyIn(const Bucket& bucket, PartitionId partition, uint64_t number) {
  RecordKey stored{partition, bucket.id, std::string(PartitionTag(partition))};
  if (const std::optional<Tablet> tablet = bucket.tablets.TabletIn(partition); tablet && bucket.tablets.is_ranged())
    stored.key += PartitionTag(PartitionId(tablet->first_slot));
  absl::StrAppend(&stored.key, number);
  return stored;
}

RecordKey PageKey(const RecordKey& head, uint32_t page) {
  if (page == 0) return head;
  RecordKey key{head.partition, PageBucketOf(head.bucket), std::string(PartitionTag(head.partition))};
  key.key += head.key;
  ByteWriter(&key.key).Fixed32(page);
  return key;
}

std::optional<PageName> ParsePageKey(const RecordKey& key) {
  if (!IsPageBucket(key.bucket)) return PageName{key, 0};
  ByteReader in(key.key);
  in.Raw(kPartitionTagBytes);
  const std::string_view head = in.Raw(in.remaining() - sizeof(uint32_t));
  const uint32_t page = in.Fixed32();
  if (page == 0 || head.empty() || PartitionOf(head) != key.partition) return std::nullopt;
  return PageName{{key.partition, ListedBucketOf(key.bucket), std::string(head)}, page};
}

}  // namespace henge
