// The machines that join the cluster in a simulated run, and the members that are lost for good (P31).
//
// A new machine asks any node to list it, until one answers. It may lose power soon after its start, or die for good
// before that. An operator removes a lost member by force, and has its copies made anew. A member that has left may
// join again, with an empty disk.
//
// Owned by the topology workload; acts in events of the scheduler.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "core/model/ring/cluster_state.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/sim/workloads/topology_place.h"

namespace henge::sim {

// The most nodes that join in one run, those that come back included.
inline constexpr size_t kJoinsMax = 12;

class JoinWorkload {
 public:
  // `plan`: an operator looks whether data should move. Runs soon after a new member has settled in.
  JoinWorkload(int joins, uint64_t seed, Duration duration, const TopologyPlace& place, std::function<void()> plan);

  void Start();
  // A node is the first one to use the state `now`. Makes the nodes of the members that it lists newly.
  void OnVersion(const ClusterState& before, const ClusterState& now);
  // The machine of this node is gone for good, with its disk. Another one joins in its place.
  void Lose(size_t node);
  // No further machine comes. Those that are joining go on.
  void Heal();
  // Whether every machine has got in, and nobody has to plan for one that came or was lost.
  bool IsDone() const;
  // Reports a member that has left with hints for others (P19).
  static void CheckLeaver(SimNode& leaver, Violations* violations);

  uint64_t joined() const { return joined_; }
  uint64_t came_back() const { return came_back_; }
  const Violations& violations() const { return violations_; }

 private:
  struct Machine {
    std::string name;  // empty: the cluster chooses one
    BlankDisk disk;
    bool listed = false;
    bool admitted = false;  // it knows that it is listed
  };

  void Join(std::string name);
  void Ask(size_t machine);
  void Begin(size_t machine, MemberId member);
  void MakeNode(const Member& listed, const ClusterState& state);
  void ComeBack(size_t leaver, const std::string& name);
  void TakeOut(MemberId lost);
  void Tend();
  void KeepOne(SimNode& at, const ClusterState& state);
  bool LacksCopies() const;
  bool OwesData() const;
  SimNode& AnyNode() { return *place_.nodes[random_.Below(place_.nodes.size())]; }
  void After(Duration low, Duration high, std::function<void()> event) {
    place_.scheduler.After(random_.Between(low, high), std::move(event));
  }

  const int joins_;
  const Duration duration_;
  const TopologyPlace& place_;
  const std::function<void()> plan_;
  SimRandom random_;
  bool healed_ = false;
  std::vector<Machine> machines_;
  std::set<MemberId> lost_;          // that are still listed
  std::set<MemberId> self_serving_;  // that commit the plan for their own share of the data
  uint64_t joined_ = 0, came_back_ = 0;
  Violations violations_;
};

}  // namespace henge::sim
