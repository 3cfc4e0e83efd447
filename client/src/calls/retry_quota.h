// Tokens that all calls of a client share. When most calls fail, they run out. Retries then wait for new ones, and
// don't feed an overload.
//
// Thread-safe, without a lock. Invariant: 0 <= tokens <= capacity.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>

#include "client/src/calls/steady_time.h"

namespace henge::sdk {

class RetryQuota {
 public:
  // One token comes back in each interval, so that retries never stop for good.
  static constexpr SteadyDuration kRefillInterval = std::chrono::milliseconds(4);

  RetryQuota(int capacity, SteadyTime now)
      : capacity_(std::max(capacity, 0)), tokens_(capacity_), refilled_at_(now.time_since_epoch().count()) {}

  // Takes `cost` tokens. If there are fewer, takes none and returns false.
  bool TryTake(int cost, SteadyTime now) {
    Refill(now);
    int have = tokens_.load(std::memory_order_relaxed);
    while (have >= cost) {
      if (tokens_.compare_exchange_weak(have, have - cost, std::memory_order_relaxed)) return true;
    }
    return false;
  }

  // Gives tokens back.
  void Refund(int count) {
    int have = tokens_.load(std::memory_order_relaxed);
    while (have < capacity_) {
      const int wanted = static_cast<int>(std::min<int64_t>(int64_t{have} + count, capacity_));
      if (tokens_.compare_exchange_weak(have, wanted, std::memory_order_relaxed)) return;
    }
  }

  int tokens() const { return tokens_.load(std::memory_order_relaxed); }

 private:
  void Refill(SteadyTime now) {
    SteadyTime::rep since = refilled_at_.load(std::memory_order_relaxed);
    const int64_t intervals = (now.time_since_epoch().count() - since) / kRefillInterval.count();
    if (intervals <= 0) return;
    // Another thread that comes first refills for this one, too.
    if (refilled_at_.compare_exchange_strong(since, since + intervals * kRefillInterval.count())) {
      Refund(static_cast<int>(std::min<int64_t>(intervals, capacity_)));
    }
  }

  const int capacity_;
  std::atomic<int> tokens_;
  std::atomic<SteadyTime::rep> refilled_at_;
};

}  // namespace henge::sdk
