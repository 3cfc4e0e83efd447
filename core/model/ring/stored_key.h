// Maps clients' keys to the keys under which typed buckets store their records. If a bucket's TabletMap lists tablets,
// each stored key begins with a hash tag that leads to its tablet's partition. In all other buckets, a key's main
// record (its *head*) is stored under the client's key.
//
// The functions have no side effects.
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
// These two functions return the stored form of `key` in a tablet that the bucket doesn't use now. KeyInTablet() is for
// a former tablet in `partition`. KeyInTarget() is for the new tablet that gets the key in `split`.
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

// Returns the key of one page of a collection. A large collection is stored as a main record, the `head`, and further
// records, its pages. A page's key consists of the partition's tag, the head's key and the page number, and lies in a
// separate bucket for pages. Page 0 is the head itself.
RecordKey PageKey(const RecordKey& head, uint32_t page);

struct PageName {
  RecordKey head;
  uint32_t page = 0;
};
// Reverses PageKey(). Returns nullopt if `key` lies in a bucket for the pages of collections, but is malformed.
std::optional<PageName> ParsePageKey(const RecordKey& key);

// Returns whether any concurrent version in `head`, a key's main record, says that the key has further records (pages).
// Such a main record must not be erased, or its pages would be left behind (T15).
bool HoldsPages(const Object& head);

}  // namespace henge
