// Tracks the conversions and the split that copy the keys of one shard: their changes, and whether writes have to
// slow down for them (T48, T61).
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
  // The key has changed durably. In a cache, an empty one stands for a flush.
  void Note(const ClusterState& state, const RecordKey& key);
  // How long a client has to wait for each record that it changes in this bucket and partition.
  Duration DelayOf(const ClusterState& state, const RecordKey& route, MonotonicTime now);
  bool empty() const { return conversions_.empty() && split_.empty(); }

  // SwapStep::kTrack. False if it has had that call before.
  bool Begin(const SwapCall& call);
  // SwapStep::kChanges. FAILED_PRECONDITION, here and below, if the call's attempt has to end.
  absl::StatusOr<SwapAnswer> NameChanges(const SwapCall& call, MonotonicTime now);
  // SwapStep::kStore of items. These don't merge, so none may come after a later one (T62).
  absl::Status AdmitItems(const SwapCall& call);

 private:
  struct Copy {
    ChangedRecords changes;
    size_t backlog = 0;  // at the leader's last call
    Duration delay{0};
    MonotonicTime slows_until = {};  // so that no writes wait for a leader that is gone
    uint64_t last_store = 0;
    bool was_flushed = false;
  };

  Copy* Find(const SwapCall& call);
  Copy* FindSource(const ClusterState& state, const RecordKey& key);

  std::map<BucketId, Copy> conversions_;
  std::map<PartitionId, Copy> split_;  // of its source, and of a cache's targets
  PartitionId split_name_;
};

}  // namespace henge
