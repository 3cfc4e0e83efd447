// Decides whether a majority of a partition's replicas has been unreachable for so long that this node may serve the
// partition without a majority (T7).
//
// Owned by the TenureTable, on its loop. Only the time in which this node was asking and listening counts. A process
// that was paused finds all its calls timed out, which says nothing about the other nodes.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "core/runtime/task_scope.h"
#include "sequencer/terms/vote_round.h"

namespace henge {

// Asks the partition's replicas whether they would accept this node as their sequencer. This node must be an owner. The
// probe changes nothing, and needs no disk sync.
Completion<Votes> ProbeHolders(SequencerCore& core, PartitionId partition, Duration timeout);

class OutageWatch {
 public:
  // `core` and `tasks` must outlive this object.
  OutageWatch(SequencerCore& core, TaskScope& tasks) : core_(core), tasks_(tasks) {}

  // Returns OK if a majority would accept this node as the sequencer, FAILED_PRECONDITION if this node may serve
  // without a majority, and otherwise UNAVAILABLE.
  Task<absl::Status> Probe(PartitionId partition);
  // Forgets all outages, because the network has recovered.
  void ForgetAll();

 private:
  using Holders = std::vector<MemberId>;  // Sorted by id.
  struct Outage {
    Duration silence{0};
    MonotonicTime counted;  // `silence` covers the time up to this instant.
    MonotonicTime needed;   // When a request last failed because of this outage.
    bool over = false;
  };

  Holders SortedHolders(PartitionId partition) const;
  void End(const Holders& holders);
  Task<void> Follow(PartitionId partition, Holders holders, std::shared_ptr<Outage> outage);
  Task<void> EndIfAnswered(PartitionId partition, Holders holders);

  SequencerCore& core_;
  TaskScope& tasks_;
  std::map<Holders, std::shared_ptr<Outage>> outages_;
  MonotonicTime next_fallback_probe_;
};

}  // namespace henge
