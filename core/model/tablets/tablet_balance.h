// Gives each member its fair share of each bucket's tablets, both as the first owner and as any owner (T57).
//
// The functions have no side effects and use only integers, so that all nodes compute the same result (P30). A tablet
// only gets a list of owners that some partition already has, so its copies are spread over zones like any partition's.
#pragma once

#include <optional>
#include <vector>

#include "core/model/ring/assignment.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/shard_counts.h"

namespace henge {

// Returns the tablet maps of all buckets, without duplicates, including the new maps of buckets that are being
// converted. Per-slot and single-partition maps are left out. A split in progress counts as complete.
std::vector<TabletMap> DistinctTabletMaps(const ClusterState& state);

// Chooses `count` partitions for a new bucket's tablets, in ascending order. It also spreads them evenly over the
// `shards` of each member.
std::vector<PartitionId> PlaceTablets(const ClusterState& state, size_t count, int shards);

enum class SplitGoal : uint8_t {
  kEvenLoad,
  // Both new tablets keep the first owner of the old tablet. A cluster client that scans one node after the other then
  // misses no slot.
  kSmallerTablets,
};

// Chooses the two partitions into which `split` copies a tablet of `map`, and balances them like PlaceTablets(). No
// bucket uses the chosen partitions now. No bucket with this map has ever used them, because old records there could
// bring deleted keys back (T59). Returns nullopt if too few such partitions are left.
std::optional<TabletSplit> PlaceHalves(const ClusterState& state, const TabletMap& map, TabletSplit split,
                                       const ShardCounts& shards, SplitGoal goal);

// Evens out each bucket's tablets over the members, by swapping the `planned` owners of tablets with those of other
// partitions. Each member keeps its number of partitions. A tablet changes owners only if the plan has no place for its
// present owners, or if the change improves its bucket's balance.
void BalanceTablets(const ClusterState& state, Assignment* planned);

}  // namespace henge
