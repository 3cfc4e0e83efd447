// Injects the faults of one run, as its seed and its fault options say, and ends them all at the heal.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/cut_plan.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/seams/sim_network.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/sim/world.h"

namespace henge::sim {

// How many faults of each kind a run had.
struct NemesisFigures {
  uint64_t crashes = 0, wipes = 0, old_disks = 0, partitions = 0, sync_failures = 0, full_disks = 0;
  uint64_t releases = 0;  // that operators have installed

  uint64_t lost_disks() const { return wipes + old_disks; }
};

class Nemesis {
 public:
  // `lose`: the machine of a node is gone for good. The wipe of a member that has joined is that, because a new disk
  // makes a new member of it.
  Nemesis(const WorldOptions& options, SimScheduler& scheduler, SimNetwork& network,
          std::vector<std::unique_ptr<SimNode>>& nodes, const StateWatch& watch, std::function<void(size_t)> lose);

  // Spreads the faults over the run.
  void Start();
  // Starts a stopped node again after a while; at once after Heal().
  void RestartLater(size_t node);
  // Ends all faults and starts every node. Returns a violation for each node that does not start.
  Violations Heal();
  // After the heal: the disk that was copied goes back to the copy, so late that much was erased since. Returns whether
  // it does.
  bool GoBackAtRest();

  const NemesisFigures& figures() const { return figures_; }

 private:
  enum class Kind {
    kPowerLoss,
    kKill,
    kCleanRestart,
    kWipe,
    kOldDisk,
    kBlackout,
    kPartition,
    kFlapping,
    kSlowNode,
    kPause,
    kClockJump,
    kSyncFailure,
    kFullDisk,
    kRelease,
  };

  void Act(Kind kind);
  size_t DrawNode(Kind kind);
  bool ActOnCluster(Kind kind);
  void Partition();
  void Flap(Cuts cuts, int times);
  void SlowNode(HostId host);
  void Pause(SimNode* node);
  void Wipe(size_t node);
  void FillDisk(size_t node);
  void CopyDisk(size_t node);
  void GoBack(size_t node);
  bool MayGoBack(size_t node) const;
  void StartNode(size_t node);
  // Another release than the node has now. Its next start is of that.
  void ChangeRelease(size_t node);
  void Lay(const Cuts& cuts);
  void Lift(const Cuts& cuts);
  uint32_t HostCount() const { return static_cast<uint32_t>(nodes_.size()); }
  Duration Some(Duration low, Duration high) { return random_.Between(low, high); }
  // How long a fault lasts: mostly up to 2.5 s, sometimes up to 9 s.
  Duration Span();

  const WorldOptions& options_;
  SimScheduler& scheduler_;
  SimNetwork& network_;
  std::vector<std::unique_ptr<SimNode>>& nodes_;
  const StateWatch& watch_;
  const std::function<void(size_t)> lose_;
  SimRandom random_;
  bool healed_ = false;
  NemesisFigures figures_;
  std::map<std::pair<HostId, HostId>, int> cuts_;  // how many present faults cut this direction
  int slow_nodes_ = 0;                             // present faults of this kind
  std::optional<size_t> copied_;                   // the node whose disk was copied
  std::set<size_t> full_;                          // nodes whose disks are full at present
  uint64_t failed_starts_ = 0;                     // because of planted sync failures
  Violations violations_;
};

}  // namespace henge::sim
