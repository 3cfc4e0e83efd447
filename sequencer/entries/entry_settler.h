// Sees to it that no batch stays pending on this shard, also if no client uses its partition any more (T43). Those who
// read the store directly wait here: scans, key counts, backups and reaping.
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

  // Begins to look for the entries that an earlier process has left in the partitions of this shard.
  void Start(uint32_t shard, uint32_t shards);
  void UpdateRing();

  // `done` gets true once the store shows the batches that it holds by now, or those of them that count. It gets false
  // if no majority is there to decide that, or soon after `deadline`. It may run inside the call.
  void AwaitApplied(PartitionId partition, MonotonicTime deadline, absl::AnyInvocable<void(bool)> done);
  // The same for all partitions. `done` gets those that stay pending.
  void AwaitAllApplied(MonotonicTime deadline, absl::AnyInvocable<void(std::vector<PartitionId>)> done);
  // The first partition from `from` on that may have a pending batch; kPartitionCount if there is none.
  int FirstPending(PartitionId from) const;
  // Whether no batch from before `era` can be applied any more, as far as this holder goes (T44). If one can, it has
  // that settled.
  bool Drain(PartitionId partition, Era era);

 private:
  struct Waiter {
    uint64_t ballot = 0;  // of the newest entry when it came
    MonotonicTime deadline;
    absl::AnyInvocable<void(bool)> done;
  };
  // A partition that has a pending batch, or that somebody waits for.
  struct Unsettled {
    uint64_t ballot = 0;  // of the newest entry
    MonotonicTime since;  // that entry came, or the last attempt to settle it ended
    std::vector<Waiter> waiters;
    bool holds_reaping = false;
    bool lacks_majority = false;  // at the last attempt
    bool in_attempt = false;
  };

  EntryHolder& holder() const { return core_.voter.entries(); }
  Task<void> LoadAll();
  Task<void> ApplyAll(MonotonicTime deadline, absl::AnyInvocable<void(std::vector<PartitionId>)> done);
  Unsettled& Track(PartitionId partition);
  void OnChange(PartitionId partition);
  // Whether the partition needs no further look.
  bool IsDone(PartitionId partition, const Unsettled& unsettled) const;
  void TellWaiters(PartitionId partition, Unsettled& unsettled);
  Task<void> Patrol();
  bool IsDue(PartitionId partition, const Unsettled& unsettled) const;
  Task<void> Attempt(PartitionId partition);
  // Applies the batch that the newest entry names as committed, if that lies in the other slot.
  Task<void> ApplyPrevious(PartitionId partition);
  // Returns false if no majority answers.
  Task<bool> TakeOver(PartitionId partition);

  SequencerCore& core_;
  TenureTable& tenures_;
  bool active_ = false;       // the cluster keeps entries, and has stored typed keys
  uint32_t shards_ = 0;       // 0: it was not started
  uint32_t next_unread_ = 0;  // the slots of this shard's partitions before it were read
  bool loads_ = false;
  bool patrols_ = false;
  bool patrol_checks_ = false;  // at `unsettled_`, in this step
  int attempts_ = 0;
  std::map<PartitionId, Unsettled> unsettled_;
  TaskScope tasks_;  // last: its frames go before what they refer to
};

}  // namespace henge
