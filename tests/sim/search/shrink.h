// Makes a failing run smaller: fewer faults, clients, keys and operations. Each such reduction has a name, so that a
// seed and a list of names reproduce the smaller run.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "tests/sim/world.h"

namespace henge::sim {

// Applies the reduction `name` to `options`. Returns false if there is no such reduction.
bool Reduce(const std::string& name, WorldOptions* options);

// Applies reductions for as long as the run still `fails`. Returns the names of the reductions kept, in order.
std::vector<std::string> Shrink(WorldOptions options, const std::function<bool(const WorldOptions&)>& fails);

}  // namespace henge::sim
