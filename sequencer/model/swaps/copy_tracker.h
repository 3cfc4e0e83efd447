// Tracks the bucket conversions and the tablet split that are copying one shard's keys. It records the keys that change
// meanwhile, and decides whether writes must slow down so that the copying can catch up (T48, T61).
//
// A pure value of the shard's loop.
#pragma once

#include <cstdint>
#include <map>

#include "core/base/time.h"
#include "core/model/ring/cluster_state.h"
#include "sequencer/model/swaps/changed_records.h"

namespace henge {

class CopyTracker {
 public:
  // Forgets the copies that have ended.
  void UpdateState(const ClusterState& state);
  // Notes that `key` has changed durably. In a cache, an empty key stands for a flush.
  void Note(const ClusterState& state, const RecordKey& key);
  // Returns how long a client must wait for each record that it changes in the bucket and partition of `route`.
  Duration DelayOf(const ClusterState& state, const RecordKey& route, MonotonicTime now);
  // Returns the greatest DelayOf() among all buckets and partitions.
  Duration LongestDelay(MonotonicTime now) const;
  bool empty() const { return conversions_.empty() && split_.empty(); }

  // Serves SwapStep::kTrack. Returns false if this attempt is already tracked.
  bool Begin(const SwapCall& call);
  // Serves SwapStep::kChanges. Like AdmitItems(), it returns FAILED_PRECONDITION if the call's attempt must end.
  absl::StatusOr<SwapAnswer> NameChanges(const SwapCall& call, MonotonicTime now);
  // Checks a SwapStep::kStore call that brings cache items. Refuses a call that a later call has overtaken: items don't
  // merge, so the older items would overwrite the newer ones (T62).
  absl::Status AdmitItems(const SwapCall& call);

 private:
  struct Copy {
    ChangedRecords changes;
    size_t backlog = 0;  // The number of changes that were left to copy at the last NameChanges() call.
    Duration delay{0};
    // When the delay of writes expires. Each NameChanges() call extends it, so writes aren't delayed for a copier that
    // has died.
    MonotonicTime slows_until = {};
    uint64_t last_store = 0;
    bool was_flushed = false;
  };

  Copy* Find(const SwapCall& call);
  Copy* FindSource(const ClusterState& state, const RecordKey& key);

  std::map<BucketId, Copy> conversions_;
  // The copies of the tablet split, by partition: its source and, for a cache, also its targets.
  std::map<PartitionId, Copy> split_;
  PartitionId split_name_;
};

}  // namespace henge
