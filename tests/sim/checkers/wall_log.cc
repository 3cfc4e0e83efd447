#include "tests/sim/checkers/wall_log.h"

#include <algorithm>
#include <cstddef>

#include "tests/sim/seams/sim_clock.h"

namespace henge::sim {

int64_t RightWallMs(SimTime at) {
  const WallTime origin = SimClockOptions().wall_origin;
  return (origin + std::chrono::floor<WallTime::duration>(at.time_since_epoch())).time_since_epoch().count();
}

void WallLog::Jump(SimTime at, Duration by) { stretches_.push_back({at, stretches_.back().offset + by}); }

WallSpan WallLog::Between(SimTime from, SimTime to) const {
  WallSpan span{INT64_MAX, INT64_MIN};
  for (size_t i = 0; i < stretches_.size(); ++i) {
    const SimTime begin = std::max(from, stretches_[i].begin);
    const SimTime end = i + 1 < stretches_.size() ? std::min(to, stretches_[i + 1].begin) : to;
    if (begin > end) continue;
    span.lowest_ms = std::min(span.lowest_ms, RightWallMs(begin + stretches_[i].offset));
    span.highest_ms = std::max(span.highest_ms, RightWallMs(end + stretches_[i].offset));
  }
  return span;
}

}  // namespace henge::sim
