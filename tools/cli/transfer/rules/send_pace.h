// How many bytes an import or a verification keeps in flight, so that busy nodes answer well within the timeout. Pure.
//
// The window starts small, grows while answers come early, and halves when one is slow.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "absl/status/status.h"

namespace henge::cli {

class SendPace {
 public:
  using Clock = std::chrono::steady_clock;

  // Short records keep their concurrency within this.
  static constexpr uint64_t kBytesMin = uint64_t{256} << 10;
  // Enough to keep a cluster busy.
  static constexpr uint64_t kBytesMax = uint64_t{16} << 20;

  explicit SendPace(std::chrono::milliseconds timeout) : timeout_(timeout) {}

  uint64_t window() const { return window_; }
  double ShareOf(uint64_t bytes) const { return static_cast<double>(bytes) / static_cast<double>(window_); }
  // A request beyond the window goes alone.
  bool HasRoomFor(uint64_t bytes) const { return in_flight_ == 0 || in_flight_ + bytes <= window_; }
  void Begin(uint64_t bytes) { in_flight_ += bytes; }
  void End(uint64_t bytes, Clock::time_point begun, Clock::time_point now);

 private:
  const Clock::duration timeout_;
  uint64_t window_ = kBytesMin;
  uint64_t in_flight_ = 0;
  Clock::time_point halved_at_;
};

// The time of one request, which is repeated with twice as much if it runs out. So busy nodes slow a run down, and
// nodes that don't answer at all still end it.
class Patience {
 public:
  static constexpr int kRepeatsMax = 3;

  // A node says UNAVAILABLE of owners that are late, and of those that are gone. With `awaits_owners` that counts, too.
  Patience(std::chrono::milliseconds timeout, bool awaits_owners)
      : timeout_(timeout), awaits_owners_(awaits_owners) {}

  std::chrono::milliseconds timeout() const { return timeout_; }
  // Whether to repeat a request that has ended so.
  bool Extend(const absl::Status& status);

 private:
  std::chrono::milliseconds timeout_;
  bool awaits_owners_;
  int repeats_ = 0;
};

}  // namespace henge::cli
