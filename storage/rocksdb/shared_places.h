// For each bucket of one store, the partitions that may have its records. Owned by the engine. The engine's commit
// worker adds partitions as it writes. The scan worker adds those of records that were written before the bucket's list
// was kept. No event loop takes the lock, and nobody waits for other work while holding it.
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
