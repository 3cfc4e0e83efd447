// Connects a blocking command with its front end, which learns that it waits, and may stop it.
//
// Shared by both, for one request. Stop() and reason() are for any thread, the rest for the dispatcher's loop.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "core/runtime/executor.h"

namespace henge {

class ClientWait : public std::enable_shared_from_this<ClientWait> {
 public:
  enum class Reason : uint8_t {
    kNone,
    kGone,     // the client reads no reply
    kTimeout,  // CLIENT UNBLOCK
    kError,    // CLIENT UNBLOCK ... ERROR
    kDenied,   // the client has lost its rights
    kDraining,
  };

  // `waits` runs once the command has its place in line, then about each second, and never after the reply.
  explicit ClientWait(Closure waits = nullptr) : waits_(std::move(waits)) {}

  // No claim is sent from now on; one that is on its way may still succeed. False if it was stopped before.
  bool Stop(Reason why) {
    Reason none = Reason::kNone;
    if (!reason_.compare_exchange_strong(none, why)) return false;
    Executor* const loop = loop_.load();
    if (loop == nullptr) return true;
    loop->Post([self = shared_from_this()] {
      if (self->stopped_) std::exchange(self->stopped_, nullptr)();
    });
    return true;
  }
  Reason reason() const { return reason_.load(); }

  // `stopped` runs on `loop` after a later Stop(). Nulls end that.
  void OnStop(Executor* loop, Closure stopped) {
    stopped_ = std::move(stopped);
    loop_.store(loop);
  }
  void NoteWaiting() {
    if (waits_) waits_();
  }

 private:
  std::atomic<Reason> reason_ = Reason::kNone;
  std::atomic<Executor*> loop_ = nullptr;
  Closure waits_;
  Closure stopped_;
};

}  // namespace henge
