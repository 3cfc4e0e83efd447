// The BucketPlaces of all buckets in one store. Owned by the engine. Its commit worker adds places, and so does its
// scan worker for a bucket that is older than its stored note. No loop takes the lock, and nobody waits for other work
// while holding it.
#pragma once

#include <map>
#include <mutex>

#include "core/base/ids.h"
#include "storage/records/bucket_places.h"

namespace henge {

struct SharedPlaces {
  std::mutex mutex;
  std::map<BucketId, BucketPlaces> of_bucket;  // protected by mutex
};

}  // namespace henge
