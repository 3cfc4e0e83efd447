// The times that the wall clock of a member has shown, through all its jumps and restarts. The checkers know by it
// which values a node must have held for expired (I26).
#pragma once

#include <cstdint>
#include <vector>

#include "tests/sim/seams/sim_time.h"

namespace henge::sim {

// The time `at` on a clock that never jumped, in milliseconds since the Unix epoch.
int64_t RightWallMs(SimTime at);

// The lowest and the highest time that a clock has shown, in milliseconds since the Unix epoch. By default, any.
struct WallSpan {
  int64_t lowest_ms = INT64_MIN;
  int64_t highest_ms = INT64_MAX;
};

// A value of the simulated node.
class WallLog {
 public:
  // The clock was set forward or back. Call it in the order of time.
  void Jump(SimTime at, Duration by);

  // The times that the clock showed from `from` to `to`.
  WallSpan Between(SimTime from, SimTime to) const;

 private:
  // The time between two jumps.
  struct Stretch {
    SimTime begin{};
    Duration offset{0};  // from the right time
  };
  std::vector<Stretch> stretches_ = std::vector<Stretch>(1);
};

}  // namespace henge::sim
