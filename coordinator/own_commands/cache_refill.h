// Gets this node a copy of each key of a cache that it owns and lacks: after its start, after it has gained a
// partition, and after it has missed writes (docs/internals/design/0080-caches.md).
//
// Owned by the node; runs on the control loop. It compares the members' lists of keys page by page, and has the
// sequencers write the missing keys again. So the copies come in ordinary batches, and the rules for those hold.
#pragma once

#include <bitset>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/dispatch/command_dispatcher.h"
#include "core/model/ring/ring.h"
#include "sequencer/model/cache/cache_gaps.h"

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
    // The dead owners that a pass had to do without, and their partitions. These are due again once one is back.
    std::set<MemberId> skipped_owners;
    std::bitset<kPartitionCount> skipped;
    int passes = 0;       // since the copy was last complete
    int quiet_polls = 0;  // that have found nothing since the last pass, up to kQuietPolls
    // Of the polls:
    CacheGaps gaps;
    std::set<MemberId> answering;
    std::optional<MonotonicTime> polled_at;  // none: the next poll asks about all partitions
  };
  // The keys that this node lacks, from the segment that was asked for to before `end`.
  struct Page {
    std::vector<std::string> missing;        // ascending by segment
    std::set<std::string> of_majority = {};  // those of them that a majority of the owners lists
    uint32_t end = 0;
  };

  // Returns null once there is nothing to do for the cache.
  const Bucket* FindCache(BucketId id) const;
  // Runs for as long as the cache exists.
  Task<void> Refill(BucketId id);
  // Compares and copies the partitions that are due.
  Task<void> RunPass(BucketId id);
  // Makes the partitions due in which this node has missed writes, or has had to skip an owner that is back.
  Task<void> Poll(BucketId id);
  Completion<CacheAnswers> Ask(const CacheQuestion& question) const;
  // Copies the keys from `segment` on, as far as one page goes. Returns the first segment behind the page.
  Task<absl::StatusOr<uint32_t>> CopyPage(BucketId id, uint32_t segment);
  Task<absl::StatusOr<Page>> ListMissing(BucketId id, uint32_t segment);
  absl::Status CheckOwnersAnswered(PartitionId partition, const CacheAnswers& answers, Progress* progress) const;
  // Returns the keys that exist.
  Task<absl::StatusOr<std::vector<std::string>>> Resend(BucketId id, std::vector<std::string> keys);

  const Parts parts_;
  RingPtr ring_;
  std::map<BucketId, Progress> running_;  // each has a Refill(), which erases it
  bool stopped_ = false;
  TaskScope tasks_;
};

}  // namespace henge
