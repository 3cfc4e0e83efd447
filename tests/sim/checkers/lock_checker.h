// I28: a lock has one holder at a time, and its tokens grow. Relies only on what clients sent and saw. Pure.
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
  SimTime granted{};    // when the client heard of it
  SimTime confirmed{};  // when it sent the last request that found it the holder
  SimTime trusted{};    // until then it relied on the lock: to its release, or for a TTL after `confirmed`
};

// `timely`: no clock has jumped, so each lock has lasted its whole TTL.
void CheckTenures(const std::string& lock, std::vector<LockTenure> tenures, bool timely, Violations* out);

}  // namespace henge::sim
