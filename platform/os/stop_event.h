// The reason to end the process. A signal or a failure sets it, and the main thread waits for it. Thread-safe.
#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>

#include "core/base/time.h"

namespace henge {

class StopEvent {
 public:
  struct Reason {
    bool failed = false;
    std::string text;
    bool restart = false;  // the process goes on, with a new node on the same data
  };

  // The first reason counts, except that a reason to end replaces a restart.
  void Set(Reason reason) {
    std::lock_guard lock(mutex_);
    if (!reason_.has_value() || (reason_->restart && !reason.restart)) reason_ = std::move(reason);
    wake_.notify_all();
  }

  Reason Wait() {
    std::unique_lock lock(mutex_);
    wake_.wait(lock, [this] { return reason_.has_value(); });
    return *reason_;
  }

  // Waits at most for `patience`. Returns whether there is a reason.
  bool WaitFor(Duration patience) {
    std::unique_lock lock(mutex_);
    return wake_.wait_for(lock, patience, [this] { return reason_.has_value(); });
  }

  // Clears the restart that the caller is about to do. False if the process must end instead.
  bool TakeRestart() {
    std::lock_guard lock(mutex_);
    if (!reason_.has_value() || !reason_->restart) return false;
    reason_.reset();
    return true;
  }

  // The reason, if there is one now.
  std::optional<Reason> reason() {
    std::lock_guard lock(mutex_);
    return reason_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable wake_;
  std::optional<Reason> reason_;  // protected by mutex_
};

}  // namespace henge
