// I37: a node serves a partition alone only after a majority of its holders has really been out of its reach.
//
// It looks at the simulated world itself, not at what the nodes believe. The time for which a node is paused is no time
// without a majority. Owned by the TypedWorkload; acts in events of the scheduler.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "tests/sim/workloads/topology_place.h"

namespace henge::sim {

class AloneCheck {
 public:
  // `world` outlives it.
  explicit AloneCheck(const TopologyPlace& world) : world_(world) {}

  // Watches these partitions until `until`.
  void Start(std::vector<PartitionId> partitions, SimTime until);
  // Whether an owner may have answered alone at some time since `sent`.
  bool Allows(SimTime sent) const { return excused_at_.has_value() && *excused_at_ >= sent; }

 private:
  // Both count only time in which the owner runs.
  struct Reach {
    Duration lost{0};     // without a majority, lately
    Duration excused{0};  // is left to notice that a majority is back
  };

  void Look();
  bool ReachesMajority(SimNode& owner, PartitionId partition) const;

  const TopologyPlace& world_;
  std::vector<PartitionId> partitions_;
  SimTime until_{};
  std::map<std::pair<MemberId, PartitionId>, Reach> reach_;
  std::optional<SimTime> excused_at_;
};

}  // namespace henge::sim
