// Makes a failing run smaller: fewer faults, clients, keys and operations. Each reduction has a name, so that a seed
// and a list of names repeat the result. Pure.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "tests/sim/world.h"

namespace henge::sim {

// False if there is no such reduction.
bool Reduce(const std::string& name, WorldOptions* options);

// Keeps each reduction after which the run `fails`, until none is left. Returns them in their order.
std::vector<std::string> Shrink(WorldOptions options, const std::function<bool(const WorldOptions&)>& fails);

}  // namespace henge::sim
