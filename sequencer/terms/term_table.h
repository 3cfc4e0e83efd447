// The terms that one shard holds, and its elections for further ones (T1).
//
// Owned by the Sequencer, on its loop. A node stands for a term when a request needs one, so a partition without
// linearizable keys costs nothing. A term ends with a later promise, a round without a quorum, or a step of a move.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/partition_table.h"
#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "sequencer/terms/sequencer_core.h"

namespace henge {

class TermTable {
 public:
  struct Held {
    Term term;
    LayoutEpoch epoch;
    uint64_t last_ballot = 0;  // that was given out (T23)
  };

  explicit TermTable(SequencerCore& core) : core_(core) {}

  // Null if this node holds no term, as far as it knows. Valid until the next wait.
  Held* Of(PartitionId partition);
  // Of a term that Of() has returned since the last wait.
  uint64_t NextBallot(PartitionId partition) { return ++partitions_[partition].held.last_ballot; }
  // Begins an election, or joins the one under way. UNAVAILABLE says why it has failed.
  Completion<absl::Status> Stand(PartitionId partition);
  // Gives `term` up, if this node still holds it. Its next one will be above `seen`.
  void End(PartitionId partition, Term term, Term seen = Term());

 private:
  struct Partition {
    Held held;
    Term seen;
    MonotonicTime won_at;
    int contested = 0;                              // terms in a row that another candidate has taken soon after
    std::vector<Completion<absl::Status>> waiting;  // for the election under way
  };

  absl::Status CheckMayStand(PartitionId partition) const;
  // The node has lost `held`, and `by` is the newest term that it knows.
  void NoteLoss(Partition& known, Term by);
  Task<void> Elect(PartitionId partition);
  Task<absl::Status> AskForTerm(PartitionId partition);

  SequencerCore& core_;
  PartitionTable<Partition> partitions_;
  TaskScope elections_;
};

}  // namespace henge
