// Gives each member its share of each bucket's tablets, as their first owner and as an owner at all (T57).
//
// Pure, and in integers only (P30). Tablets get only lists of owners that the assignment has anyway, so the rules for
// zones hold for them, too.
#pragma once

#include <vector>

#include "core/model/ring/assignment.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// Those with ranges, of the buckets and of their conversions' copies.
std::vector<TabletMap> DistinctTabletMaps(const ClusterState& state);

// The partitions of a new bucket's tablets, ascending. They also lie evenly on the `shards` of each member.
std::vector<PartitionId> PlaceTablets(const ClusterState& state, size_t count, int shards);

// Lets tablets trade their `planned` owners with other partitions, which keeps each member's number of partitions. A
// tablet moves only if it must, or if that evens out its bucket.
void BalanceTablets(const ClusterState& state, Assignment* planned);

}  // namespace henge
