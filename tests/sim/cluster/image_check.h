// I12, checked on the disks: as many durable images must hold a write as its ack says, of owners and of fallbacks.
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
  const Ring& ring;    // the first one
  bool moves = false;  // partitions may move, so any member may be an owner or a fallback
};

// Call it at the instant of the ack.
void CheckImages(const ImagePlace& place, BucketId bucket, const MutationRecord& mutation, Violations* out);

}  // namespace henge::sim
