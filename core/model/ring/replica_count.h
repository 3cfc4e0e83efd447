// The number of copies, N, while it changes (docs/internals/design/0020-moving-data.md, "Another N").
//
// Pure. Each list of owners has an N of its own, and a move takes a partition from one N to another. The lists differ
// while a plan changes N, and after such a plan was aborted.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/base/ids.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// Returns whether a change of N is staged, or the lists of owners differ in their N.
bool ChangesReplicas(const ClusterState& state);

// Returns the lowest N that any partition has, gets by its move, or would get by the next plan. No bucket's R or W
// exceeds this number.
uint32_t LeastReplicas(const ClusterState& state);

// Returns the N that the partition has once its move has ended.
uint32_t ReplicasAfterMoves(const ClusterState& state, PartitionId partition);

// Returns the number of partitions for each N.
std::map<uint32_t, uint32_t> CountByReplicas(const ClusterState& state);

// Formats the result of CountByReplicas(), such as "100 partitions have 3 copies, 16284 have 5".
std::string ReplicasText(const std::map<uint32_t, uint32_t>& partitions_by_replicas);

// Sets the N of one partition's owners. The caller must call SettleReplicas() afterwards.
void SetReplicasOf(ClusterState* state, PartitionId partition, uint32_t replicas);

// Restores the canonical form after a change of the wanted N, of the moves or of a partition's N. In that form
// `replicas` is the greatest N of any list, and the other fields are empty where they would repeat it.
void SettleReplicas(ClusterState* state);

// Returns whether the state has the canonical form of SettleReplicas(), and no list is longer than its N.
bool HasSoundReplicas(const ClusterState& state);

// Returns the state for clients that know only one N. To them, a list with a lower N seems to have lost members.
ClusterState WithoutReplicaChanges(ClusterState state);

}  // namespace henge
