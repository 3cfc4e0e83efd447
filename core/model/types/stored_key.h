// The keys of records in a bucket whose keys lie together: each begins with a hash tag of the bucket's partition.
//
// Pure. In all other buckets a record has the client's key.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/model/ring/bucket.h"
#include "core/model/ring/record_key.h"

namespace henge {

inline constexpr size_t kPartitionTagBytes = 4;

// "{xy}". Each key that begins with it lies in `partition`.
std::string_view PartitionTag(PartitionId partition);

RecordKey StoredKey(const Bucket& bucket, std::string_view key);
std::string_view ClientKey(const Bucket& bucket, std::string_view stored);

}  // namespace henge
