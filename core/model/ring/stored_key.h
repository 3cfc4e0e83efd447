// The keys of the records of typed buckets. If a bucket lists its tablets, each key begins with a hash tag of its
// tablet's partition. In all other buckets a head has the client's key.
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/model/ring/bucket.h"
#include "core/model/ring/record_key.h"
#include "core/model/versions/object.h"

namespace henge {

inline constexpr size_t kPartitionTagBytes = 4;

// "{xy}". Each key that begins with it lies in `partition`.
std::string_view PartitionTag(PartitionId partition);

RecordKey StoredKey(const Bucket& bucket, std::string_view key);
std::string_view ClientKey(const Bucket& bucket, std::string_view stored);
// The stored key in a tablet that the bucket doesn't list: a former one, or the half of a split that gets the key.
RecordKey KeyInTablet(PartitionId partition, BucketId bucket, std::string_view key);
RecordKey KeyInTarget(const TabletSplit& split, BucketId bucket, std::string_view key);
// INVALID_ARGUMENT for a client's key that is too long for this placement, or empty in a spread bucket.
absl::Status CheckKeyFits(const Bucket& bucket, std::string_view key);
// A client's own hash tag may look the same.
bool LooksTagged(std::string_view stored);
// As CheckKey, but a tag doesn't count.
absl::Status CheckStoredKey(std::string_view stored);
// A key that clients could use too, in a partition of the bucket.
RecordKey NumberedKeyIn(const Bucket& bucket, PartitionId partition, uint64_t number);

// The record of a collection's page: the partition's tag, the head's key and the number, in the bucket of pages. Page 0
// is the head itself.
RecordKey PageKey(const RecordKey& head, uint32_t page);

struct PageName {
  RecordKey head;
  uint32_t page = 0;
};
// The reverse. Nothing if `key` lies in a bucket of pages, but is no page.
std::optional<PageName> ParsePageKey(const RecordKey& key);

// Whether a sibling of this record of a typed bucket is a head that counts pages. It must not be erased then (T15).
bool HoldsPages(const Object& head);

}  // namespace henge
