// Finds the tablets that are too coarse for their cluster (docs/design/0078-splits.md). Pure, and in integers only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/model/ring/cluster_state.h"

namespace henge {

class SplitNeed {
 public:
  // `state` outlives it. `shards` are those of each member.
  SplitNeed(const ClusterState& state, int shards);

  // The tablet to split next: one that is too much for a shard, or the largest of a member that has too many slots.
  // None while a plan is due, or while the cluster has the size for which an operator has chosen their number.
  std::optional<Tablet> TooCoarse(const TabletMap& tablets) const;

 private:
  const ClusterState& state_;
  const uint32_t shards_;                // of the cluster
  std::map<MemberId, uint64_t> shares_;  // the partitions that each member owns
};

}  // namespace henge
