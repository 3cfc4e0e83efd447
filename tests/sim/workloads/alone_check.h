// Checks that a node serves a partition alone, that is, without a majority of the partition's replicas, only after that
// majority has really been unreachable (I37).
//
// The check examines the simulated world itself, not what the nodes believe. Time in which a node is paused doesn't
// count as time without a majority. The TypedWorkload owns the check, which runs in events of the scheduler.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "tests/sim/workloads/topology_place.h"

namespace henge::sim {

class AloneCheck {
 public:
  // `world` must outlive the check.
  explicit AloneCheck(const TopologyPlace& world) : world_(world) {}

  // Watches these partitions until `until`.
  void Start(std::vector<PartitionId> partitions, SimTime until);
  // Returns whether some owner was entitled to answer without a majority at any time since `sent`.
  bool Allows(SimTime sent) const { return excused_at_.has_value() && *excused_at_ >= sent; }

 private:
  // The state of one owner for one partition. Both durations count only time in which the owner runs.
  struct Reach {
    Duration lost{0};     // The recent time without a majority.
    Duration excused{0};  // The time that the owner has left to notice that a majority is back.
  };

  void Poll();
  bool ReachesMajority(SimNode& owner, PartitionId partition) const;

  const TopologyPlace& world_;
  std::vector<PartitionId> partitions_;
  SimTime until_{};
  std::map<std::pair<MemberId, PartitionId>, Reach> reach_;
  std::optional<SimTime> excused_at_;
};

}  // namespace henge::sim
