// Gives each member its share of each bucket's tablets, as their first owner and as an owner at all (T57).
//
// Pure, and in integers only (P30). Tablets get only lists of owners that the assignment has anyway, so the rules for
// zones hold for them, too.
#pragma once

#include <optional>
#include <vector>

#include "core/model/ring/assignment.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/shard_counts.h"

namespace henge {

// Those with ranges, of the buckets and of their conversions' copies. A split under way counts as complete.
std::vector<TabletMap> DistinctTabletMaps(const ClusterState& state);

// The partitions of a new bucket's tablets, ascending. They also lie evenly on the `shards` of each member.
std::vector<PartitionId> PlaceTablets(const ClusterState& state, size_t count, int shards);

enum class SplitGoal : uint8_t {
  kEvenLoad,
  // Both halves keep their first owner. A cluster client that scans one node after the other then misses no slot.
  kSmallerTablets,
};

// As PlaceTablets, for the targets of `split`, whose source is one of the tablets in `map`. No bucket uses their
// partitions, and none with this map has used them (T59). None if too few such partitions are left.
std::optional<TabletSplit> PlaceHalves(const ClusterState& state, const TabletMap& map, TabletSplit split,
                                       const ShardCounts& shards, SplitGoal goal);

// Lets tablets trade their `planned` owners with other partitions, which keeps each member's number of partitions. A
// tablet moves only if it must, or if that evens out its bucket.
void BalanceTablets(const ClusterState& state, Assignment* planned);

}  // namespace henge
