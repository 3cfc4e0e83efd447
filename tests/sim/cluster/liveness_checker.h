// I17 for gossip: within a limited time after the heal, every node believes every other one alive.
//
// Reads from the nodes between events of the scheduler.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "membership/model/gossip/swim.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/cluster/sim_node.h"

namespace henge::sim {

// Within this time after the heal, no member may still be believed dead or suspect. The others together probe a dead
// member about once in a probe interval. Jitter and poor local health can make the probes rarer.
constexpr Duration LivenessBound(const SwimSettings& gossip) { return 30 * gossip.probe_interval; }

// Lists each member that a running node does not believe alive ("n1 believes n3 dead"), and each node that does not
// run. Machines that were taken away don't count.
std::vector<std::string> NotAlive(const std::vector<std::unique_ptr<SimNode>>& nodes);

// Runs the world until NotAlive() is empty. Reports a violation if it is not at `limit`.
void CheckEveryoneAlive(SimScheduler& scheduler, const std::vector<std::unique_ptr<SimNode>>& nodes, SimTime limit,
                        Violations* out);

}  // namespace henge::sim
