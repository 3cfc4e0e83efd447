// Checks that a lock has one holder at a time, and that its tokens grow (I28). The checker is pure, and relies only on
// what clients sent and saw.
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
  SimTime trusted{};    // The client relied on the lock until then: until its release, or for a TTL after `confirmed`.
};

// Appends a violation to `out` if the tenures conflict. `timely` says that no clock jumped, so that each lock lasted
// its whole TTL.
void CheckTenures(const std::string& lock, std::vector<LockTenure> tenures, bool timely, Violations* out);

}  // namespace henge::sim
