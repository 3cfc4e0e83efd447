// Virtual time, common to the whole simulated world. Nodes never see it: each has its own clocks (sim_clock.h).
#pragma once

#include "core/base/time.h"

namespace henge::sim {

struct SimTimeTag {
  using duration = Duration;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<SimTimeTag, duration>;
  static constexpr bool is_steady = true;
};
// Nanoseconds since the start of the run.
using SimTime = SimTimeTag::time_point;

// How long so many bytes take. At a rate of 0 they take no time.
constexpr Duration TimeOfBytes(size_t bytes, uint64_t bytes_per_second) {
  return Duration(bytes_per_second == 0 ? 0 : static_cast<int64_t>(bytes * uint64_t{1'000'000'000} / bytes_per_second));
}

}  // namespace henge::sim
