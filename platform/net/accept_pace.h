// When a port may take its next connection, so that many new ones at once don't hold up those that are open.
//
// A plain value of the thread that accepts.
#pragma once

#include <algorithm>
#include <chrono>

#include "core/base/time.h"

namespace henge {

class AcceptPace {
 public:
  // On average `per_second` connections, but `at_once` without a pause after a quiet time. 0 per second: any number.
  AcceptPace(int per_second, int at_once)
      : interval_(per_second > 0 ? Duration(std::chrono::seconds(1)) / per_second : Duration::zero()),
        lead_(interval_ * (at_once - 1)) {}

  bool Admits(MonotonicTime now) const { return booked_until_ <= now + lead_; }
  // One was taken.
  void Take(MonotonicTime now) { booked_until_ = std::max(booked_until_, now) + interval_; }

 private:
  const Duration interval_;
  const Duration lead_;  // how far the connections may be ahead of the average
  MonotonicTime booked_until_{};
};

}  // namespace henge
