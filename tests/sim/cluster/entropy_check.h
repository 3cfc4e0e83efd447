// Checks anti-entropy after the heal. It must make all replicas equal without reads, and then repair nothing more.
//
// Reads from running nodes between events, and changes nothing.
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "core/model/ring/ring.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/seams/sim_scheduler.h"

namespace henge::sim {

class EntropyCheck {
 public:
  EntropyCheck(SimScheduler& scheduler, std::vector<std::unique_ptr<SimNode>>& nodes, RingPtr ring,
               std::set<PartitionId> partitions)
      : scheduler_(scheduler), nodes_(nodes), ring_(std::move(ring)), partitions_(std::move(partitions)) {}

  // I3: without any read and within a limited time, all hints are delivered, all owners have equal trees, and no
  // replica is recovering. I16: from then on comparisons continue and repair nothing.
  void AwaitConvergence(Violations* out);
  // I16: the Merkle tree that each node keeps of a partition matches its records.
  void CheckTrees(Violations* out);

  Duration took() const { return took_; }

 private:
  bool Converged();
  AntiEntropyFigures Sum();

  SimScheduler& scheduler_;
  std::vector<std::unique_ptr<SimNode>>& nodes_;
  const RingPtr ring_;
  const std::set<PartitionId> partitions_;
  Duration took_{0};
};

}  // namespace henge::sim
