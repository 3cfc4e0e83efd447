// Finds the tablets that are too coarse for their cluster (docs/internals/design/0078-splits.md). Pure, and in integers
// only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/shard_counts.h"

namespace henge {

// Returns whether the cluster still has the size for which an operator chose the number of these tablets. The member
// that took the order assumed that all members had as many shards as itself, so each member's number is tried.
bool IsChosenFor(const TabletMap& tablets, const ClusterState& state, const ShardCounts& shards);

class SplitNeed {
 public:
  // `state` must outlive this object.
  SplitNeed(const ClusterState& state, ShardCounts shards);

  // Returns the tablet to split next: the largest one on a shard or member that has too many slots. Returns nullopt
  // while a plan is due, or while IsChosenFor() holds.
  std::optional<Tablet> TooCoarse(const TabletMap& tablets) const;

 private:
  const ClusterState& state_;
  const ShardCounts shards_;
  uint64_t shards_in_all_ = 0;           // The total over the members that may own partitions.
  std::map<MemberId, uint64_t> shares_;  // The number of partitions that each member owns.
};

}  // namespace henge
