// The operators who change the topology in a simulated run. At any node, and sometimes at two at once, they change
// weights and zones, let members leave or stay, commit plans and turn moves back. New machines join meanwhile.
//
// Owned by the world; acts in events of the scheduler, until the heal.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "membership/topology/topology_changes.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/sim/seams/sim_tracer.h"
#include "tests/sim/workloads/join_workload.h"
#include "tests/sim/workloads/topology_place.h"

namespace henge::sim {

struct TopologyWorkloadOptions {
  int orders = 0;                 // within the run
  int joins = 0;                  // new machines
  MoveDriverOptions moves;        // of all nodes
  bool sides_shrink = false;      // each side of a cut orders the other side to leave (H32)
  bool leavers_return = true;     // members that have left start once more, from old copies of their disks (H33)
  bool changes_replicas = false;  // operators also ask for another N
};

class TopologyWorkload {
 public:
  TopologyWorkload(TopologyWorkloadOptions options, uint64_t seed, Duration duration, TopologyPlace place);

  void Start();
  // See JoinWorkload.
  void OnVersion(const Ring& before, const Ring& now) { joins_.OnVersion(before.state(), now.state()); }
  void Lose(size_t node) { joins_.Lose(node); }
  // After the heal: runs the world until nothing moves and nobody leaves any more, and takes the machines of those who
  // have left away. Reports what takes too long. Returns the ring of then.
  RingPtr Settle(Violations* violations);
  // Whether a member that had left, and was started again, caused `event`.
  bool Explains(const SeriousEvent& event) const { return returned_.contains(event.node); }

  uint64_t committed() const { return committed_; }
  uint64_t turned_back() const { return turned_back_; }
  uint64_t left() const { return left_ + joins_.came_back(); }
  uint64_t joined() const { return joins_.joined(); }

 private:
  enum class Order : uint8_t { kWeigh, kMoveToZone, kLeave, kStay, kTurnBack, kSetReplicas };

  void Act();
  Order DrawOrder();
  StateChange ChangeOf(Order order, const std::string& name);
  void Tell(size_t at, Order order, const std::string& name);
  void Plan(size_t at);
  void Commit(TopologyPlan plan);
  void ShrinkBothSides();
  bool IsSettled() const;
  void SeeOff(SimNode& leaver, Violations* violations);
  bool KnowsAMember(SimNode& leaver) const;
  void Return(SimNode& leaver, Violations* violations);
  RingPtr Newest() const { return place_.Newest(); }
  void CopyDiskOf(const std::string& leaver);
  size_t AnyNode() { return random_.Below(place_.nodes.size()); }

  const TopologyWorkloadOptions options_;
  const Duration duration_;
  const TopologyPlace place_;
  SimRandom random_;
  SimTracer tracer_;
  JoinWorkload joins_;
  bool healed_ = false;
  std::set<MemberId> copied_;       // whose disks were copied when they were to leave
  std::set<std::string> returned_;  // names of nodes
  uint64_t committed_ = 0, turned_back_ = 0, left_ = 0;
};

}  // namespace henge::sim
