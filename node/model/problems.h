// The problems that take away a cluster's margin, each with advice for the operator. Pure.
//
// `henge status`, `henge doctor` and the console all show these lists, so that none of them hides what another reports.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/model/ring/cluster_health.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

struct Problem {
  std::string what;  // of a member: after its name, as in "refuses calls ..."
  std::string advice;
  bool critical = false;  // a value may be wrong or lost
};

// Returns one member's metric of that name, summed over its labels; 0 if it has none.
using MetricReader = std::function<uint64_t(std::string_view name)>;

// Paused moves, copies that share a zone, and buckets whose quorums need all owners.
std::vector<Problem> ProblemsOfState(const ClusterState& state);

// `name` is the member's.
std::vector<Problem> ProblemsOfMetrics(const std::string& name, const MetricReader& metric);

// Of a member whose metric henge_restart_problems is above 0. `henge doctor` shows the reasons instead.
Problem RestartProblem();

// The abilities of a member that serves clients, from its status. The caller adds the broken links.
ServingMember AbilitiesOf(uint64_t recovering_partitions, std::string_view disk, const MetricReader& metric);

int CountPausedMoves(const ClusterState& state);

// The partitions that have two copies in one zone, even after the present moves. 0 if all members are in one zone.
// With fewer zones than copies, that is every partition.
int CountSharingAZone(const ClusterState& state);

}  // namespace henge
