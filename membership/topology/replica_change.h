// The state change that stages a new number of replicas (N), and the checks that refuse the change or its plan.
//
// Pure functions. Like a member's weight, a staged N moves no data until an operator commits a plan.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "core/model/ring/cluster_state.h"
#include "membership/state/state_change.h"
#include "membership/topology/topology_plan.h"

namespace henge {

// Returns a change after which the next rebalancing plan gives each key `replicas` copies. The change fails with
// INVALID_ARGUMENT unless `replicas` is in 1..kReplicasMax. It fails with FAILED_PRECONDITION if the cluster version is
// below kLevelOfReplicaChanges, if there are too few members for that many copies, or if a bucket's R or W exceeds
// `replicas`.
StateChange SetReplicas(uint32_t replicas);

// Returns FAILED_PRECONDITION if the next plan would change a partition's N, but too few members can be owners.
absl::Status CheckMembersForReplicas(const ClusterState& state);

// Adds to the rules of `plan` what follows from the number of copies that it gives the keys: quorums that stop
// overlapping, and too few copies for the failure of a member.
void JudgeCopies(const ClusterState& state, TopologyPlan* plan);

}  // namespace henge
