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

// Whether another N is staged, or the lists differ in theirs.
bool ChangesReplicas(const ClusterState& state);

// The lowest N that a partition has, gets by its move, or would get by the next plan. No bucket's R or W exceeds it.
uint32_t LeastReplicas(const ClusterState& state);

// The N of the partition once its move has ended.
uint32_t ReplicasAfterMoves(const ClusterState& state, PartitionId partition);

// How many partitions have each N.
std::map<uint32_t, uint32_t> CountByReplicas(const ClusterState& state);

// "100 partitions have 3 copies, 16284 have 5".
std::string ReplicasText(const std::map<uint32_t, uint32_t>& partitions_by_replicas);

// Gives the owners of a partition another N. SettleReplicas must follow.
void SetReplicasOf(ClusterState* state, PartitionId partition, uint32_t replicas);

// Restores the canonical form after a change of the wish, of the moves or of a partition's N: `replicas` is the
// greatest N of any list, and the other fields are empty where they would repeat it.
void SettleReplicas(ClusterState* state);

// Whether the state has that form, and no list is longer than its N.
bool HasSoundReplicas(const ClusterState& state);

// The state for clients that know one N only. To them a list with a lower N looks like one that has lost members.
ClusterState WithoutReplicaChanges(ClusterState state);

}  // namespace henge
