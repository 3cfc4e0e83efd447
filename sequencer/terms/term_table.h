// The terms that one shard holds, and its elections for further ones. A term is a numbered period in which one node is
// the sequencer of a partition (T1).
//
// Owned by the Sequencer, on its loop. A node starts an election only when a request needs a term, so an unused
// partition costs nothing. A term ends when a replica has promised a later term, when a request to the replicas gets no
// quorum, or when a move of the partition takes a step.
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
    uint64_t last_ballot = 0;  // The last ballot (term and sequence number) given to a write in this term (T23).
  };

  explicit TermTable(SequencerCore& core) : core_(core) {}

  // Returns the term that this node believes it holds, or null. The pointer is valid until the caller's next co_await.
  Held* Of(PartitionId partition);
  // Returns the next ballot (term and sequence number) for a write. Of() must have returned non-null since the caller's
  // last co_await.
  uint64_t NextBallot(PartitionId partition) { return ++partitions_[partition].held.last_ballot; }
  // Begins an election, or joins the one in progress. Completes with OK, or with UNAVAILABLE and the reason.
  Completion<absl::Status> Stand(PartitionId partition);
  // Gives up `term`, if this node still holds it. The node's next term will be above `seen`.
  void End(PartitionId partition, Term term, Term seen = Term());

 private:
  struct Partition {
    Held held;
    Term seen;
    MonotonicTime won_at;
    int contested = 0;  // Counts the consecutive terms that another candidate took over soon after they were won.
    std::vector<Completion<absl::Status>> waiting;  // The callers that wait for the election in progress.
  };

  absl::Status CheckMayStand(PartitionId partition) const;
  // Records that this node has lost the term `known.held`. `by` is the newest term that this node has heard of.
  void NoteLoss(Partition& known, Term by);
  Task<void> Elect(PartitionId partition);
  Task<absl::Status> AskForTerm(PartitionId partition);

  SequencerCore& core_;
  PartitionTable<Partition> partitions_;
  TaskScope elections_;
};

}  // namespace henge
