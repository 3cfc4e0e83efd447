// The operators of a simulated run. They create, change and drop buckets at any node, sometimes at the same time.
//
// After the heal, the nodes must agree on one cluster state that binds each member to its present store. They must
// still be able to change it, at two nodes at once.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/checkers/state_watch.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/seams/sim_random.h"

namespace henge::sim {

struct StateWorkloadOptions {
  int changes = 0;  // of the whole run
  int names = 3;    // so few that changes collide
};

class StateWorkload {
 public:
  StateWorkload(StateWorkloadOptions options, uint64_t seed, Duration duration, SimScheduler& scheduler,
                std::vector<std::unique_ptr<SimNode>>& nodes, StateWatch& watch);

  void Start();
  // After the heal: runs the world until the nodes agree, changes the state once more at two nodes, and reports what
  // failed.
  void Finish(Violations* violations);

  uint64_t proposed() const { return proposed_; }
  uint64_t changed() const { return changed_; }

 private:
  enum class Kind : uint8_t { kCreate, kSet, kDrop };

  void Change();
  void Propose(size_t node, Kind kind, const std::string& bucket);
  void OnDone(Kind kind, const std::string& bucket, uint64_t number, const absl::StatusOr<StateVersion>& version);
  bool AwaitAgreement();
  const SimNode& NodeOf(const Member& member) const { return *nodes_[member.id.value() - 1]; }

  const StateWorkloadOptions options_;
  const Duration duration_;
  SimScheduler& scheduler_;
  std::vector<std::unique_ptr<SimNode>>& nodes_;
  StateWatch& watch_;
  SimRandom random_;
  uint64_t proposed_ = 0, changed_ = 0;
  std::set<std::string> to_change_;  // buckets that Finish waits for
  Violations violations_;
};

}  // namespace henge::sim
