#include "core/model/ring/stored_key.h"

#include <algorithm>
#include <array>

#include "core/model/ring/slot.h"

namespace henge {
namespace {

using PartitionTags = std::array<std::array<char, kPartitionTagBytes>, kPartitionCount>;

// Each partition has four pairs of bytes. The greatest one without '}' counts.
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
  if (!bucket.home.has_value()) return {PartitionOf(key), bucket.id, std::string(key)};
  RecordKey stored{*bucket.home, bucket.id, std::string(PartitionTag(*bucket.home))};
  stored.key += key;
  return stored;
}

std::string_view ClientKey(const Bucket& bucket, std::string_view stored) {
  return bucket.home.has_value() ? stored.substr(std::min(stored.size(), kPartitionTagBytes)) : stored;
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
