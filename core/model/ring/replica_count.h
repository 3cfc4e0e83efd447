// Functions on the replication factor N, the number of copies of a partition, while it changes
// (docs/internals/design/0020-moving-data.md, "Another N").
//
// They do no I/O. Each list of owners has an N of its own, and a partition gets another N by moving to another list.
// The lists differ in their N while a rebalancing plan changes N, and after such a plan was aborted.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/base/ids.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// Returns whether a change of the replication factor N is staged, or the partitions' lists of owners differ in their N.
bool ChangesReplicas(const ClusterState& state);

// Returns the lowest replication factor that any partition has now, will have after its move, or would get from the
// next rebalancing plan. No bucket's read or write quorum exceeds this number.
uint32_t LeastReplicas(const ClusterState& state);

// Returns the number of copies that the partition will have once its move, if any, has ended.
uint32_t ReplicasAfterMoves(const ClusterState& state, PartitionId partition);

// Returns how many partitions have each number of copies.
std::map<uint32_t, uint32_t> CountByReplicas(const ClusterState& state);

// Formats the result of CountByReplicas(), such as "100 partitions have 3 copies, 16284 have 5".
std::string ReplicasText(const std::map<uint32_t, uint32_t>& partitions_by_replicas);

// Sets the replication factor of one partition's owners. The caller must call SettleReplicas() afterwards.
void SetReplicasOf(ClusterState* state, PartitionId partition, uint32_t replicas);

// Restores the state's canonical form after a change of the moves, or of the wanted or any partition's replication
// factor. In that form `replicas` is the greatest factor of any list of owners. `replicas_wanted` and
// `partition_replicas` are empty where they would only repeat `replicas`.
void SettleReplicas(ClusterState* state);

// Returns whether the state has the canonical form of SettleReplicas(), and no list of owners is longer than its
// replication factor.
bool HasSoundReplicas(const ClusterState& state);

// Returns the cluster state for older clients, which assume one replication factor for all partitions. To them, a
// partition with a lower factor seems to have lost owners.
ClusterState WithoutReplicaChanges(ClusterState state);

}  // namespace henge
