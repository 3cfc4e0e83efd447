// I15, after the heal: every hint is delivered soon, every dirty mark is cleared, and no hint was lost.
//
// Reads from running nodes while time passes, and changes nothing.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/monitor.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/seams/sim_scheduler.h"

namespace henge::sim {

struct HandoffFigures {
  Duration delivered{0};      // from the heal until no hint was left
  Duration ended{0};          // from the heal until no dirty mark was left either
  uint64_t refused_full = 0;  // hints, by the processes that run at the end (P17)
  uint64_t marked = 0;        // hints that became dirty marks there
};

class HandoffCheck {
 public:
  HandoffCheck(SimScheduler& scheduler, std::vector<std::unique_ptr<SimNode>>& nodes, Monitor& monitor)
      : scheduler_(scheduler), nodes_(nodes), monitor_(monitor) {}

  void AwaitDelivery(SimTime healed_at, Violations* out);
  void AwaitEnd(SimTime healed_at, Violations* out);

  const HandoffFigures& figures() const { return figures_; }

 private:
  // Hints and dirty marks.
  uint64_t Kept() const;

  SimScheduler& scheduler_;
  std::vector<std::unique_ptr<SimNode>>& nodes_;
  Monitor& monitor_;
  HandoffFigures figures_;
};

}  // namespace henge::sim
