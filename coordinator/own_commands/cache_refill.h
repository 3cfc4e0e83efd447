// CacheRefill fetches the cached keys that this node owns but lacks: after its start, after it has gained a partition,
// and after it has missed writes (docs/internals/design/0080-caches.md).
//
// Owned by the node; runs on the control loop. It compares the members' lists of keys page by page, and has the
// sequencers write the missing keys again. The keys thus arrive by ordinary replication, whose rules keep an old value
// from replacing a newer one.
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
  // The refill's dependencies. All belong to the control loop, and must outlive the refill.
  struct Parts {
    MemberId self;
    ShardEnvironment env;
    CommandCluster& cluster;
    CommandDispatcher& dispatcher;
    std::function<bool(MemberId)> is_alive;
  };
  explicit CacheRefill(Parts parts) : parts_(std::move(parts)) {}

  // Starts copying the partitions that this node has gained since the previous ring. The first call covers all its
  // partitions.
  void UpdateRing(RingPtr ring);
  void Stop() { stopped_ = true; }
  // Returns true while keys may still be missing. A refill that has been failing for some time keeps running, but
  // doesn't count here.
  bool IsCopying() const;

 private:
  struct Progress {
    std::bitset<kPartitionCount> due;  // The partitions in which the next RunPass() looks for missing keys.
    MonotonicTime advanced_at = {};
    Duration waited{0};  // The total time spent waiting for resent keys to arrive.
    // The dead owners that RunPass() could not ask, and their partitions. These partitions are added to `due` again
    // when one of the owners returns.
    std::set<MemberId> skipped_owners;
    std::bitset<kPartitionCount> skipped;
    int passes = 0;  // The number of RunPass() calls since this node's copy of the cache was last complete.
    // The number of polls since the last RunPass() that have found no missed writes, up to kQuietPolls.
    int quiet_polls = 0;
    // The fields below carry state from one poll to the next.
    CacheGaps gaps;
    std::set<MemberId> answering;
    std::optional<MonotonicTime> polled_at;  // If unset, the next poll asks about all partitions.
  };
  // The keys that this node lacks, from the requested segment up to, but excluding, segment `end`.
  struct Page {
    std::vector<std::string> missing;        // Sorted by segment.
    std::set<std::string> of_majority = {};  // The missing keys that a majority of the owners lists.
    uint32_t end = 0;
  };

  // Returns the cache `id`, or null if it is no longer served or the refill has stopped.
  const Bucket* FindCache(BucketId id) const;
  // Polls and refills the cache for as long as it exists.
  Task<void> Refill(BucketId id);
  // Fetches the keys that this node lacks in the partitions of Progress::due.
  Task<void> RunPass(BucketId id);
  // Asks the members for their recent writes, and adds to Progress::due the partitions in which this node has missed
  // some. Also adds the partitions of a dead owner that was skipped and has since returned.
  Task<void> Poll(BucketId id);
  Completion<CacheAnswers> Ask(const CacheQuestion& question) const;
  // Copies one page of keys from `segment` on. Returns the first segment after the page.
  Task<absl::StatusOr<uint32_t>> CopyPage(BucketId id, uint32_t segment);
  Task<absl::StatusOr<Page>> ListMissing(BucketId id, uint32_t segment);
  absl::Status CheckOwnersAnswered(PartitionId partition, const CacheAnswers& answers, Progress* progress) const;
  // Has the sequencers send `keys` to their owners again. Returns the keys that exist.
  Task<absl::StatusOr<std::vector<std::string>>> Resend(BucketId id, std::vector<std::string> keys);

  const Parts parts_;
  RingPtr ring_;
  std::map<BucketId, Progress> running_;  // Each entry has one running Refill(), which erases the entry when it ends.
  bool stopped_ = false;
  TaskScope tasks_;
};

}  // namespace henge
