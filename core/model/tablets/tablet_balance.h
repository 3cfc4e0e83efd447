// Gives each member its fair share of each bucket's tablets, both as the first owner and as any owner (T57).
//
// Pure, and in integers only (P30). A tablet only gets a list of owners that the assignment already contains, so the
// rules for zones hold for tablets too.
#pragma once

#include <optional>
#include <vector>

#include "core/model/ring/assignment.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/shard_counts.h"

namespace henge {

// Returns the distinct ranged maps of all buckets and conversion copies. A split in progress counts as complete.
std::vector<TabletMap> DistinctTabletMaps(const ClusterState& state);

// Chooses `count` partitions for a new bucket's tablets, in ascending order. It also spreads them evenly over the
// `shards` of each member.
std::vector<PartitionId> PlaceTablets(const ClusterState& state, size_t count, int shards);

enum class SplitGoal : uint8_t {
  kEvenLoad,
  // Both halves keep their first owner. A cluster client that scans one node after the other then misses no slot.
  kSmallerTablets,
};

// Chooses the target partitions of `split`, whose source is a tablet of `map`, and balances them like PlaceTablets().
// No bucket uses the targets, and no bucket with this map has ever used them (T59). Returns nullopt if too few such
// partitions are left.
std::optional<TabletSplit> PlaceHalves(const ClusterState& state, const TabletMap& map, TabletSplit split,
                                       const ShardCounts& shards, SplitGoal goal);

// Lets tablets trade their `planned` owners with other partitions, which keeps each member's number of partitions. A
// tablet moves only if it must, or if that evens out its bucket.
void BalanceTablets(const ClusterState& state, Assignment* planned);

}  // namespace henge
