// Finds the tablets that are too large for the load to be spread evenly over the cluster
// (docs/internals/design/0078-splits.md). The code has no side effects and uses no floating point.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/shard_counts.h"

namespace henge {

// Returns whether an operator chose the number of these tablets, and the cluster still has as many shards as it had
// then. The member that served the operator's request estimated that total from its own shard count. It is not known
// which member that was, so this function tries the shard count of each member.
bool IsChosenFor(const TabletMap& tablets, const ClusterState& state, const ShardCounts& shards);

class SplitNeed {
 public:
  // `state` must outlive this object.
  SplitNeed(const ClusterState& state, ShardCounts shards);

  // Returns the tablet to split next: the largest tablet on any shard or member that has too many slots. Returns
  // nullopt if there is none, if a change of members still awaits rebalancing, or if IsChosenFor() is true.
  std::optional<Tablet> TooCoarse(const TabletMap& tablets) const;

 private:
  bool AwaitsPlan() const;

  const ClusterState& state_;
  const ShardCounts shards_;
  uint64_t shards_in_all_ = 0;           // The number of shards of all members that may own partitions.
  std::map<MemberId, uint64_t> shares_;  // The number of partitions that each member owns.
};

}  // namespace henge
