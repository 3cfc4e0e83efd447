// Checks that only one client holds a lock at a time, and that the lock's fencing tokens grow (I28). The checker has no
// side effects, and relies only on what clients sent and saw.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/checkers/checkers.h"
#include "tests/sim/seams/sim_time.h"

namespace henge::sim {

// One client's use of a lock, from the grant on.
struct LockTenure {
  int client = 0;
  uint64_t token = 0;
  SimTime granted{};    // When the client learned of the grant.
  SimTime confirmed{};  // When the client sent the last request that confirmed it as the holder.
  SimTime trusted{};    // When the client stopped relying on the lock: at its release, or one TTL after `confirmed`.
};

// Appends a violation to `out` if two clients held the lock at once, or if its fencing tokens didn't grow. `timely`
// says that no clock jumped, so that no grant expired before its TTL.
void CheckTenures(const std::string& lock, std::vector<LockTenure> tenures, bool timely, Violations* out);

}  // namespace henge::sim
