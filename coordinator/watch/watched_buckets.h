// WatchedBuckets is the set of buckets whose changed keys this node reports to watchers. The node's shards consult the
// set after each write.
//
// Owned by the node. The control loop changes it, and any thread may read it. Has() may return true for a bucket that
// nobody watches.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "core/base/ids.h"

namespace henge {

class WatchedBuckets {
 public:
  void Add(BucketId bucket) { ++counts_[bucket.value() % counts_.size()]; }
  void Remove(BucketId bucket) { --counts_[bucket.value() % counts_.size()]; }
  bool Has(BucketId bucket) const { return counts_[bucket.value() % counts_.size()] != 0; }

 private:
  std::array<std::atomic<uint32_t>, 256> counts_{};
};

}  // namespace henge
