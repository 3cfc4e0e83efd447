#include "platform/runtime/system_clock.h"

#include <chrono>

namespace henge {

MonotonicTime SystemClock::Now() const {
  return MonotonicTime(std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch()));
}

WallTime SystemClock::WallNow() const {
  return WallTime(std::chrono::duration_cast<WallTime::duration>(std::chrono::system_clock::now().time_since_epoch()));
}

}  // namespace henge
