// Estimates the time that moves still take, from the progress that it was told. Pure; owned by the MoveDriver.
//
// The recent pace counts, because load and the size of partitions change it. Moves that stand still are expected to
// take at least as long again.
#pragma once

#include <cstdint>
#include <deque>

#include "core/base/time.h"

namespace henge {

class MovePace {
 public:
  // The moves began at `begun`, and `left` of their `copies` are still to make. Returns at least kLastStepsTime, or 0
  // before the first copy.
  Duration TimeLeft(MonotonicTime begun, MonotonicTime now, uint32_t copies, uint32_t left);

  // After the last copy the new owners take over, and the former ones delete their records.
  static constexpr Duration kLastStepsTime = std::chrono::seconds(5);

 private:
  struct Sample {
    MonotonicTime at;
    uint32_t made = 0;
  };

  MonotonicTime begun_;
  std::deque<Sample> samples_;  // of each progress, at most one a second; only the first is older than the window
};

}  // namespace henge
