// The threads and rates of background work that fit the machine: they follow the cores that the process may use.
//
// A node can't know what its disk and its network pass. Larger machines have faster ones, and background work slows
// down by itself when it delays clients. The functions return at least `least`.
#pragma once

#include <cstdint>

#include "node/config/node_config.h"

namespace henge {

int64_t FitCompactionThreads(const NodeConfig& config, int64_t least);

// These two are in bytes per second.
int64_t FitBackgroundRate(const NodeConfig& config, int64_t least);
int64_t FitMoveFloor(const NodeConfig& config, int64_t least);

}  // namespace henge
