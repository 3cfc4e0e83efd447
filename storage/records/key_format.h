// The key of a record in the store (docs/internals/FORMAT.md, "Storage key").
//
// Integers are big-endian, so that RocksDB's byte order is the storage order: partition, segment, bucket id, key. Each
// partition is one range, and so is each of its Merkle leaves. Metadata comes after all partitions. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/model/messages/messages.h"
#include "core/model/trees/merkle.h"

namespace henge {

inline constexpr size_t kStorageKeyHeaderBytes = 2 + 1 + 4;

void AppendStorageKey(const RecordKey& key, std::string* out);
std::string StorageKey(const RecordKey& key);

// DATA_LOSS if `bytes` is not the storage key of a record. It may be too short, or its partition or segment may not
// match its key.
absl::StatusOr<RecordKey> ParseStorageKey(std::string_view bytes);

// The range [begin, end) of a partition's records.
std::string PartitionBegin(PartitionId partition);
std::string PartitionEnd(PartitionId partition);

// The range [begin, end) of the records of one Merkle leaf.
std::string SegmentBegin(LeafId leaf);
std::string SegmentEnd(LeafId leaf);

// The key of a leaf in the leaves' column family: partition and segment, which also begin each storage key.
inline constexpr size_t kLeafKeyBytes = 3;
std::string LeafKey(LeafId leaf);
// The leaf whose key is at the start of `bytes`, which has at least kLeafKeyBytes. Doesn't check that the partition
// exists.
LeafId LeafOfKey(std::string_view bytes);
// `bytes` has at least kStorageKeyHeaderBytes.
BucketId BucketOfKey(std::string_view bytes);

// The key of the metadata `name` of the node. It sorts after every record.
std::string MetaKey(std::string_view name);

// The metadata with the key counts of a bucket.
inline constexpr char kKeyCountsPrefix[] = "keys-";
std::string KeyCountsName(BucketId bucket);
// The metadata with the partitions in which a bucket lies.
std::string PlacesName(BucketId bucket);

}  // namespace henge
