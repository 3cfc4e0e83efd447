// How long a client waits before it dials a node again. A pure function of the failures and a random number.
//
// All clients of a node lose it at the same instant. The pauses are random and grow with each failure. So the
// clients don't come back at once. It takes them about as long as the node was away, and a few seconds at most.
#pragma once

#include <cstdint>

#include "client/src/calls/steady_time.h"

namespace henge::sdk {

inline constexpr SteadyDuration kReconnectPauseMax = std::chrono::seconds(5);

// `failures` connections have ended since the node's last answer. `random` is uniform.
SteadyDuration ReconnectPause(int failures, uint64_t random);

}  // namespace henge::sdk
