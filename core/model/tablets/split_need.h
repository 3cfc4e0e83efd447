// Finds the tablets that are too coarse for their cluster (docs/internals/design/0078-splits.md). Pure, and in integers
// only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/shard_counts.h"

namespace henge {

// Returns whether the cluster still has the size for which an operator has chosen the number of these tablets. The
// member that took the order has counted the cluster's shards as if all members had as many as itself.
bool IsChosenFor(const TabletMap& tablets, const ClusterState& state, const ShardCounts& shards);

class SplitNeed {
 public:
  // `state` outlives it.
  SplitNeed(const ClusterState& state, ShardCounts shards);

  // Returns the tablet to split next: the largest one of a shard or a member that has too many slots. None while a plan
  // is due, or while the cluster has the size for which an operator has chosen their number.
  std::optional<Tablet> TooCoarse(const TabletMap& tablets) const;

 private:
  const ClusterState& state_;
  const ShardCounts shards_;
  uint64_t shards_in_all_ = 0;           // of the members that may own partitions
  std::map<MemberId, uint64_t> shares_;  // the partitions that each member owns
};

}  // namespace henge
