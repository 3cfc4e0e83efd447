// The part of the simulated world in which operators change the topology.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/checkers/state_watch.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/seams/sim_network.h"
#include "tests/sim/seams/sim_scheduler.h"

namespace henge::sim {

struct TopologyPlace {
  SimScheduler& scheduler;
  SimNetwork& network;
  std::vector<std::unique_ptr<SimNode>>& nodes;  // the node of member n is at n - 1
  const StateWatch& watch;
  std::vector<SeriousEvent>& serious;
  std::function<void(const std::string&)> show;
  std::function<void(SimNodeOptions)> add_node;  // at the end of `nodes`; it does not run yet
  std::function<void(size_t)> start_later;       // the node at this index, unless its machine was taken away

  RingPtr Newest() const { return watch.At(watch.newest()); }
};

}  // namespace henge::sim
