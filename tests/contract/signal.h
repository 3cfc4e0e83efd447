// An event that happens once. A test can wait for it in the real and in the simulated world.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>

#include "tests/sim/seams/sim_scheduler.h"

namespace henge::contract {

// Longer than any contract test takes. A longer wait would last forever.
inline constexpr Duration kPatience = std::chrono::seconds(20);

// Thread-safe.
class Signal {
 public:
  void Set() {
    std::lock_guard lock(mutex_);
    set_ = true;
    changed_.notify_all();
  }
  bool IsSet() const {
    std::lock_guard lock(mutex_);
    return set_;
  }
  // For the real world: blocks. False after kPatience.
  bool Await() const {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, kPatience, [this] { return set_; });
  }
  // For the simulated world: runs events.
  bool Await(sim::SimScheduler& scheduler) const {
    return scheduler.RunUntilTrue([this] { return IsSet(); }, scheduler.now() + kPatience);
  }

 private:
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  bool set_ = false;
};

}  // namespace henge::contract
