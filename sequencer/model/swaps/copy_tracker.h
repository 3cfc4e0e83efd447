// Tracks the conversions and the split that are copying one shard's keys. It records their changed keys, and decides
// whether writes must slow down for them (T48, T61).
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
  bool empty() const { return conversions_.empty() && split_.empty(); }

  // Serves SwapStep::kTrack. Returns false if this attempt is already tracked.
  bool Begin(const SwapCall& call);
  // Serves SwapStep::kChanges. Like AdmitItems(), it returns FAILED_PRECONDITION if the call's attempt must end.
  absl::StatusOr<SwapAnswer> NameChanges(const SwapCall& call, MonotonicTime now);
  // Checks a SwapStep::kStore of cache items. Items don't merge, so a call that a later one has overtaken is refused
  // (T62).
  absl::Status AdmitItems(const SwapCall& call);

 private:
  struct Copy {
    ChangedRecords changes;
    size_t backlog = 0;  // The number of changes at the leader's last call.
    Duration delay{0};
    MonotonicTime slows_until = {};  // The delay expires then, so that writes don't wait for a leader that is gone.
    uint64_t last_store = 0;
    bool was_flushed = false;
  };

  Copy* Find(const SwapCall& call);
  Copy* FindSource(const ClusterState& state, const RecordKey& key);

  std::map<BucketId, Copy> conversions_;
  std::map<PartitionId, Copy> split_;  // Tracks the split's source and, for a cache, its targets.
  PartitionId split_name_;
};

}  // namespace henge
