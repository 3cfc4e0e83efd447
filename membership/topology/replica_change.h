// The order that stages another number of copies, and the rules by which it or its plan is refused.
//
// Pure. Like a weight, the number moves no data until an operator commits a plan.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/model/ring/cluster_state.h"
#include "membership/state/state_change.h"

namespace henge {

// The next plan gives each key `replicas` copies. INVALID_ARGUMENT for a number out of 1..kReplicasMax.
// FAILED_PRECONDITION before kLevelOfReplicaChanges, if too few members stay, and if a bucket's R or W is greater.
StateChange SetReplicas(uint32_t replicas);

// FAILED_PRECONDITION if the next plan would change the N of a partition, and too few members may own it.
absl::Status CheckMembersForReplicas(const ClusterState& state);

// One sentence for each versioned bucket whose reads meet all its writes now, and would not with the wanted N.
std::vector<std::string> QuorumsThatStopOverlapping(const ClusterState& state);

}  // namespace henge
