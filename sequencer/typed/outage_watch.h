// Tells whether a majority of a partition's holders has been out of reach for long enough to serve alone (T7).
//
// Owned by the TenureTable, on its loop. Only time in which this node was asking and listening counts. A process that
// was paused finds all its calls timed out, which says nothing about the others.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "core/runtime/task_scope.h"
#include "sequencer/terms/vote_round.h"

namespace henge {

// Asks the holders whether they would follow this node, which is an owner. That changes nothing, and needs no sync.
Completion<Votes> ProbeHolders(SequencerCore& core, PartitionId partition, Duration timeout);

class OutageWatch {
 public:
  // Both outlive it.
  OutageWatch(SequencerCore& core, TaskScope& tasks) : core_(core), tasks_(tasks) {}

  // OK if a majority would follow this node. FAILED_PRECONDITION if it may serve alone, else UNAVAILABLE.
  Task<absl::Status> Probe(PartitionId partition);
  // The network has changed for the better.
  void ForgetAll();

 private:
  using Holders = std::vector<MemberId>;  // ascending
  struct Outage {
    Duration silence{0};
    MonotonicTime counted;  // up to here
    MonotonicTime needed;   // when a request last failed for it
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
