// Gets this node a copy of each key of a cache that it owns and lacks: after its start, and after it has gained a
// partition (docs/design/0080-caches.md).
//
// Owned by the node; runs on the control loop. It compares the members' lists of keys page by page, and has the
// sequencers write the missing keys again. So the copies come in ordinary batches, and the rules for those hold.
#pragma once

#include <bitset>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/dispatch/command_dispatcher.h"
#include "core/model/ring/ring.h"

namespace henge {

class CacheRefill {
 public:
  // All are of the control loop, and outlive the refill.
  struct Parts {
    MemberId self;
    ShardEnvironment env;
    CommandCluster& cluster;
    CommandDispatcher& dispatcher;
    std::function<bool(MemberId)> is_alive;
  };
  explicit CacheRefill(Parts parts) : parts_(std::move(parts)) {}

  // Begins to copy the partitions that this node did not own under the ring before, or all at the first call.
  void UpdateRing(RingPtr ring);
  void Stop() { stopped_ = true; }
  // Returns whether keys may still be missing. A copy that has been failing for some time doesn't count, though it
  // goes on.
  bool IsCopying() const;

 private:
  struct Progress {
    std::bitset<kPartitionCount> due;  // the partitions that the next pass takes
    MonotonicTime advanced_at = {};
    Duration waited{0};  // for keys that were sent again and have not arrived
  };
  // The keys that this node lacks, from the segment that was asked for to before `end`.
  struct Page {
    std::vector<std::string> missing;  // ascending by segment
    uint32_t end = 0;
  };

  // Returns null once there is nothing to do for the cache.
  const Bucket* FindCache(BucketId id) const;
  Task<void> Refill(BucketId id);
  // Copies the keys from `segment` on, as far as one page goes. Returns the first segment behind the page.
  Task<absl::StatusOr<uint32_t>> CopyPage(BucketId id, uint32_t segment);
  Task<absl::StatusOr<Page>> ListMissing(BucketId id, uint32_t segment);
  absl::Status CheckOwnersAnswered(PartitionId partition, const CacheAnswers& answers) const;
  // Returns the keys that exist.
  Task<absl::StatusOr<std::vector<std::string>>> Resend(BucketId id, std::vector<std::string> keys);

  const Parts parts_;
  RingPtr ring_;
  std::map<BucketId, Progress> running_;  // each has a Refill(), which erases it
  bool stopped_ = false;
  TaskScope tasks_;
};

}  // namespace henge
