// I24: what nodes of two releases owe each other during an upgrade.
#pragma once

#include <memory>
#include <vector>

#include "core/model/ring/ring.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/state_watch.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/seams/sim_scheduler.h"

namespace henge::sim {

// Of nodes that begin with the former release, in a cluster that soon follows when all have the newest.
inline UpgradeOptions QuickUpgrades() {
  return {.levels = kFirstRelease, .delay = std::chrono::milliseconds(400), .pause = std::chrono::milliseconds(150)};
}

// To be called when `now` is first used. If the cluster works by a later release from then on, no member's disk may let
// a program of an earlier one start.
void CheckMarks(const std::vector<std::unique_ptr<SimNode>>& nodes, const Ring& before, const Ring& now,
                Violations* out);

// To be called when all nodes have the newest release: the cluster soon works by it.
void AwaitNewestRelease(SimScheduler& scheduler, const StateWatch& watch, Violations* out,
                        ReleaseLevel newest = kKnownLevels.newest);

}  // namespace henge::sim
