// Counts the open calls of one client, and ends its waits and locks in order at Client::Close().
//
// Thread-safe. Owned by the Engine. No listener runs under the lock.
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "client/src/calls/steady_time.h"

namespace henge::sdk {

inline absl::Status ClientClosed() { return absl::CancelledError("the client is closed: make a new one"); }

enum class CloseStep : uint8_t {
  kEndWaits,      // at once
  kReleaseLocks,  // after the calls have ended
};

class Operations {
 public:
  // The step lasts until the last copy of `pending` is gone, but no longer than a few seconds.
  using Listener = std::function<void(std::shared_ptr<void> pending)>;
  using ListenerPtr = std::shared_ptr<const Listener>;

  // Counts an operation, and returns false if it must be refused. End() follows in both cases.
  bool Begin() {
    open_.fetch_add(1);
    return !is_closing() || IsWithinOperation();
  }
  void End();
  // Between these, the calls of this thread are steps of an open operation, and are admitted during a close.
  void EnterThread();
  void LeaveThread();

  bool is_closing() const { return is_closing_.load(); }

  // `listener` runs at that step, if the result still lives then. A caller that comes late sees is_closing().
  [[nodiscard]] ListenerPtr At(CloseStep step, Listener listener);

  // Takes both steps, and between them waits for the operations until `deadline`.
  void Close(SteadyTime deadline);

 private:
  bool IsWithinOperation();
  void Take(CloseStep step);

  std::atomic<int64_t> open_{0};
  std::atomic<bool> is_closing_{false};
  std::once_flag closed_;
  std::mutex mutex_;
  std::condition_variable idle_;
  std::multiset<std::thread::id> threads_;                               // guarded by mutex_
  std::array<std::vector<std::weak_ptr<const Listener>>, 2> listeners_;  // by step; guarded by mutex_
};

}  // namespace henge::sdk
