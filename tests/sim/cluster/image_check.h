// Checks an ack against the disks (I12). The write must be in the durable images of as many owners and fallbacks as the
// ack claims.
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

// Adds a violation to `out` if too few durable images hold `mutation`. Call this function at the instant of the ack.
void CheckImages(const ImagePlace& place, BucketId bucket, const MutationRecord& mutation, Violations* out);

}  // namespace henge::sim
