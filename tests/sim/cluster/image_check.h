// Checks that an acknowledged write is really on disk (I12). The synced contents of the simulated disks (their durable
// images) must hold the write on as many owners and fallback nodes as the ack reports.
#pragma once

#include <memory>
#include <vector>

#include "core/model/ring/ring.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/monitor.h"
#include "tests/sim/cluster/sim_node.h"

namespace henge::sim {

struct ImagePlace {
  const std::vector<std::unique_ptr<SimNode>>& nodes;
  const Monitor& monitor;
  const Ring& ring;    // The cluster's first ring.
  bool moves = false;  // True if partitions may move. Any member may then be an owner or a fallback.
};

// Adds a violation to `out` if fewer disks durably hold `mutation` than its ack reports. Call this function at the
// instant of the ack.
void CheckImages(const ImagePlace& place, BucketId bucket, const MutationRecord& mutation, Violations* out);

}  // namespace henge::sim
