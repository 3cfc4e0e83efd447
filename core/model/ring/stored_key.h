// Maps clients' keys to the record keys of typed buckets. If a bucket lists its tablets, each record key begins with a
// hash tag of its tablet's partition. In all other buckets a head's record key is the client's key.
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

// Returns a hash tag of the form "{xy}". Every key that begins with this tag lies in `partition`.
std::string_view PartitionTag(PartitionId partition);

RecordKey StoredKey(const Bucket& bucket, std::string_view key);
std::string_view ClientKey(const Bucket& bucket, std::string_view stored);
// These two return the stored key in a tablet that the bucket doesn't list: a former tablet, or the target of a split
// that gets the key.
RecordKey KeyInTablet(PartitionId partition, BucketId bucket, std::string_view key);
RecordKey KeyInTarget(const TabletSplit& split, BucketId bucket, std::string_view key);
// Returns INVALID_ARGUMENT if a client's key is too long for the bucket's placement, or is empty in a spread bucket.
absl::Status CheckKeyFits(const Bucket& bucket, std::string_view key);
// Returns whether `stored` seems to begin with a PartitionTag(). A client's own hash tag may look the same.
bool LooksTagged(std::string_view stored);
// Checks a stored key like CheckKey(), but doesn't count a partition tag towards its length.
absl::Status CheckStoredKey(std::string_view stored);
// Makes a key from `number` that lies in `partition` of the bucket. A client could use the same key.
RecordKey NumberedKeyIn(const Bucket& bucket, PartitionId partition, uint64_t number);

// Returns the record key of a collection's page: the partition's tag, the head's key and the page number, in the bucket
// of pages. Page 0 is the head itself.
RecordKey PageKey(const RecordKey& head, uint32_t page);

struct PageName {
  RecordKey head;
  uint32_t page = 0;
};
// Reverses PageKey(). Returns nullopt if `key` lies in a bucket of pages, but is malformed.
std::optional<PageName> ParsePageKey(const RecordKey& key);

// Returns whether any sibling of this typed record is a head that counts pages. Such a record must not be erased (T15).
bool HoldsPages(const Object& head);

}  // namespace henge
