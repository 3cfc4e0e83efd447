// A status that keeps its first error forever (P36).
//
// Thread-safe without a lock: the RocksDB listener, the workers and the loops share one.
#pragma once

#include <atomic>
#include <functional>

#include "absl/status/status.h"
#include "core/runtime/tracer.h"

namespace henge {

class StickyStatus {
 public:
  // `on_fatal` runs at most once, inside the Fail() or Arm() that reports the failure.
  StickyStatus(Tracer& tracer, std::function<void(absl::Status)> on_fatal);
  ~StickyStatus();
  StickyStatus(const StickyStatus&) = delete;
  StickyStatus& operator=(const StickyStatus&) = delete;

  // The first call wins; later ones change nothing.
  void Fail(absl::Status status);
  // From now on failures are reported, also one that has already happened. Before that, the code that opens the store
  // checks Get() itself.
  void Arm();

  // Reports nothing from now on.
  void Disarm() { armed_.store(false); }

  bool ok() const { return failure_.load(std::memory_order_acquire) == nullptr; }
  absl::Status Get() const;

 private:
  void Report();

  Tracer& tracer_;
  const std::function<void(absl::Status)> on_fatal_;
  std::atomic<const absl::Status*> failure_{nullptr};  // owned
  std::atomic<bool> armed_{false};
  std::atomic<bool> reported_{false};
};

}  // namespace henge
