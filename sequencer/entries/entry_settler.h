// Ensures that each pending batch on this shard is applied or discarded, even if no client uses its partition again
// (T43). A batch of writes is pending while it is stored here but not known to be on a majority. Scans, key counts,
// backups and tombstone collection read the store directly, so they first wait here.
//
// Owned by the Sequencer, on its loop. It does nothing in a cluster without stored typed keys.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "sequencer/typed/tenure_table.h"

namespace henge {

class EntrySettler {
 public:
  EntrySettler(SequencerCore& core, TenureTable& tenures);

  // Starts loading the entries (stored batches that may not be applied yet) that an earlier process has left in this
  // shard's partitions.
  void Start(uint32_t shard, uint32_t shards);
  void UpdateRing();

  // Calls `done` with true once each batch that is pending at the time of the call has been applied or discarded. Calls
  // it with false if no majority is there to decide that, or soon after `deadline`. `done` may run inside the call.
  void AwaitApplied(PartitionId partition, MonotonicTime deadline, absl::AnyInvocable<void(bool)> done);
  // Waits like AwaitApplied() for all partitions. `done` gets the partitions that are still pending.
  void AwaitAllApplied(MonotonicTime deadline, absl::AnyInvocable<void(std::vector<PartitionId>)> done);
  // Returns the first partition at or after `from` that may have a pending batch, or kPartitionCount if there is none.
  int FirstPending(PartitionId from) const;
  // Returns true if this node can no longer apply any batch from before `era`, a round of tombstone collection (T44).
  // Otherwise starts to have the partition's pending batch applied or discarded, and returns false.
  bool Drain(PartitionId partition, Era era);

 private:
  struct Waiter {
    uint64_t ballot = 0;  // The ballot (term and sequence number) of the newest stored batch when the wait began.
    MonotonicTime deadline;
    absl::AnyInvocable<void(bool)> done;
  };
  // A partition with a batch that is neither applied nor discarded yet, or with a caller that waits for such a batch.
  struct Unsettled {
    uint64_t ballot = 0;  // The ballot (term and sequence number) of the newest stored batch.
    MonotonicTime since;  // When that batch arrived, or when the last attempt to have it applied or discarded ended.
    std::vector<Waiter> waiters;
    bool holds_reaping = false;
    bool lacks_majority = false;  // True if the last attempt found no majority.
    bool in_attempt = false;
  };

  EntryHolder& holder() const { return core_.voter.entries(); }
  Task<void> LoadAll();
  Task<void> ApplyAll(MonotonicTime deadline, absl::AnyInvocable<void(std::vector<PartitionId>)> done);
  Unsettled& Track(PartitionId partition);
  void OnChange(PartitionId partition);
  // Returns whether the partition needs no further checks.
  bool IsDone(PartitionId partition, const Unsettled& unsettled) const;
  void TellWaiters(PartitionId partition, Unsettled& unsettled);
  Task<void> Patrol();
  bool IsDue(PartitionId partition, const Unsettled& unsettled) const;
  Task<void> Attempt(PartitionId partition);
  // Applies the earlier batch that the partition's newest entry (a stored batch) names as committed. This works only if
  // the other of the partition's two entry records still holds that earlier batch.
  Task<void> ApplyPrevious(PartitionId partition);
  // Makes this node the partition's sequencer, because a new sequencer begins by applying or discarding the pending
  // batch. Returns false if no majority answers.
  Task<bool> TakeOver(PartitionId partition);

  SequencerCore& core_;
  TenureTable& tenures_;
  // True if the cluster has stored typed keys, and replicates their batches as entries (stored first, applied once
  // committed).
  bool active_ = false;
  uint32_t shards_ = 0;       // The node's number of shards, or 0 before Start().
  uint32_t next_unread_ = 0;  // The lowest partition of this shard whose stored batches have not been loaded yet.
  bool loads_ = false;
  bool patrols_ = false;
  // True while Patrol() iterates over `unsettled_`, so that nothing else may erase from it.
  bool patrol_checks_ = false;
  int attempts_ = 0;
  std::map<PartitionId, Unsettled> unsettled_;
  TaskScope tasks_;  // Declared last, so that its coroutines are destroyed before the members they use.
};

}  // namespace henge
