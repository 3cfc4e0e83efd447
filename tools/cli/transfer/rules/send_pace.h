// Limits the bytes that an import or a verification keeps in flight, so that busy nodes answer well within the timeout.
// The code does no I/O.
//
// The window starts small, grows while replies come early, and halves when a reply is slow.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "absl/status/status.h"

namespace henge::cli {

class SendPace {
 public:
  using Clock = std::chrono::steady_clock;

  // The lowest limit on the bytes in flight. It is high enough that small records are still sent with full concurrency.
  static constexpr uint64_t kBytesMin = uint64_t{256} << 10;
  // The highest limit on the bytes in flight, which is enough to keep a cluster busy.
  static constexpr uint64_t kBytesMax = uint64_t{16} << 20;

  explicit SendPace(std::chrono::milliseconds timeout) : timeout_(timeout) {}

  uint64_t window() const { return window_; }
  double ShareOf(uint64_t bytes) const { return static_cast<double>(bytes) / static_cast<double>(window_); }
  // Returns whether a request of `bytes` may start. A request larger than the window may start when nothing is in
  // flight.
  bool HasRoomFor(uint64_t bytes) const { return in_flight_ == 0 || in_flight_ + bytes <= window_; }
  void Begin(uint64_t bytes) { in_flight_ += bytes; }
  void End(uint64_t bytes, Clock::time_point begun, Clock::time_point now);

 private:
  const Clock::duration timeout_;
  uint64_t window_ = kBytesMin;
  uint64_t in_flight_ = 0;
  Clock::time_point halved_at_;
};

// The timeout of one request. A request that times out is retried with twice the timeout, up to kRepeatsMax times. Busy
// nodes therefore only slow a run down, and nodes that never answer still end it.
class Patience {
 public:
  static constexpr int kRepeatsMax = 3;

  // If `awaits_owners` is true, UNAVAILABLE also counts as a timeout. A node returns UNAVAILABLE not only if a key's
  // replicas are down, but also if they are merely slow.
  Patience(std::chrono::milliseconds timeout, bool awaits_owners) : timeout_(timeout), awaits_owners_(awaits_owners) {}

  std::chrono::milliseconds timeout() const { return timeout_; }
  // Returns whether to retry a request that ended with `status`, and if so doubles the timeout.
  bool Extend(const absl::Status& status);

 private:
  std::chrono::milliseconds timeout_;
  bool awaits_owners_;
  int repeats_ = 0;
};

}  // namespace henge::cli
