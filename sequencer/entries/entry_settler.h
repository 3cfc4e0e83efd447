// Ensures that no batch stays pending on this shard, even if no client uses its partition again (T43). Scans, key
// counts, backups and reaping read the store directly, so they first wait here.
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

  // Starts loading the entries that an earlier process has left in this shard's partitions.
  void Start(uint32_t shard, uint32_t shards);
  void UpdateRing();

  // Calls `done` with true once each batch that is pending at the time of the call has been applied or discarded. Calls
  // it with false if no majority is there to decide that, or soon after `deadline`. `done` may run inside the call.
  void AwaitApplied(PartitionId partition, MonotonicTime deadline, absl::AnyInvocable<void(bool)> done);
  // Waits like AwaitApplied() for all partitions. `done` gets the partitions that are still pending.
  void AwaitAllApplied(MonotonicTime deadline, absl::AnyInvocable<void(std::vector<PartitionId>)> done);
  // Returns the first partition at or after `from` that may have a pending batch, or kPartitionCount if there is none.
  int FirstPending(PartitionId from) const;
  // Returns true if this holder can no longer apply any batch from before `era` (T44). Otherwise starts to settle the
  // partition, and returns false.
  bool Drain(PartitionId partition, Era era);

 private:
  struct Waiter {
    uint64_t ballot = 0;  // The ballot of the newest entry when the wait began.
    MonotonicTime deadline;
    absl::AnyInvocable<void(bool)> done;
  };
  // A partition that has a pending batch or a waiter.
  struct Unsettled {
    uint64_t ballot = 0;  // The ballot of the newest entry.
    MonotonicTime since;  // When that entry arrived, or when the last attempt to settle it ended.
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
  // Applies the batch that the newest entry names as committed, if the window's other entry record holds that batch.
  Task<void> ApplyPrevious(PartitionId partition);
  // Opens a tenure on this node, which settles the pending entry. Returns false if no majority answers.
  Task<bool> TakeOver(PartitionId partition);

  SequencerCore& core_;
  TenureTable& tenures_;
  bool active_ = false;       // True if the cluster keeps entries and has stored typed keys.
  uint32_t shards_ = 0;       // The node's number of shards, or 0 before Start().
  uint32_t next_unread_ = 0;  // The windows of this shard's partitions below this one have been read.
  bool loads_ = false;
  bool patrols_ = false;
  // True while Patrol() iterates over `unsettled_`, so that nothing else may erase from it.
  bool patrol_checks_ = false;
  int attempts_ = 0;
  std::map<PartitionId, Unsettled> unsettled_;
  TaskScope tasks_;  // Declared last, so that its coroutines are destroyed before the members they use.
};

}  // namespace henge
