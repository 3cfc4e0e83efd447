// Connects a front end with its commands that may wait, either for a key or through an outage. The front end learns
// when a blocking command waits, and may stop the command.
//
// Shared by the front end and the dispatcher. Each blocking command has its own ClientWait. Any thread may call Stop(),
// NoteReplyLost() and the const methods. The other methods run on the dispatcher's loop.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "core/runtime/executor.h"

namespace henge {

class ClientWait : public std::enable_shared_from_this<ClientWait> {
 public:
  enum class Reason : uint8_t {
    kNone,
    kGone,     // the client has left, and will read no reply
    kTimeout,  // CLIENT UNBLOCK
    kError,    // CLIENT UNBLOCK ... ERROR
    kDenied,   // the client has lost its rights
    kDraining,
  };

  // A client of the Redis port.
  struct Connection {
    Duration outage_wait{0};
    // Returns whether either side is closing the connection, which the session may not have seen yet. The client may
    // still read. Any thread may call it.
    std::function<bool()> is_ending;
  };

  // The callback `waits` is first called when the blocking command joins the queue of clients waiting for its key. It
  // is then called about each second, and never after the reply.
  explicit ClientWait(Closure waits = nullptr, std::optional<Connection> connection = std::nullopt)
      : connection_(std::move(connection)), waits_(std::move(waits)) {}

  const std::optional<Connection>& connection() const { return connection_; }
  bool IsGone() const { return reason() == Reason::kGone || (connection_.has_value() && connection_->is_ending()); }

  // Stops the wait, so that the command makes no further attempt to pop an element. An attempt in flight may still
  // succeed. Returns false if the wait was already stopped.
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

  // Registers `stopped` to run on `loop` after a later Stop(). Null arguments unregister it.
  void OnStop(Executor* loop, Closure stopped) {
    stopped_ = std::move(stopped);
    loop_.store(loop);
  }
  void NoteWaiting() {
    if (waits_) waits_();
  }

  // Notes that the client has not read the reply and never will. The reply need not have been sent yet.
  void NoteReplyLost() {
    reply_lost_.store(true);
    if (Executor* const loop = giver_.load(); loop != nullptr)
      loop->Post([self = shared_from_this()] { self->GiveBack(); });
  }
  // Registers `give_back`, which puts back the elements that the command has popped. It runs once on `loop` if the
  // reply is lost, even after the request has ended.
  void OnReplyLost(Executor* loop, Closure give_back) {
    give_back_ = std::move(give_back);
    giver_.store(loop);
    if (reply_lost_.load()) GiveBack();
  }
  bool can_give_back() const { return giver_.load() != nullptr; }

 private:
  void GiveBack() {
    if (give_back_) std::exchange(give_back_, nullptr)();
  }

  const std::optional<Connection> connection_;
  std::atomic<Reason> reason_ = Reason::kNone;
  std::atomic<Executor*> loop_ = nullptr;
  Closure waits_;
  Closure stopped_;
  std::atomic<bool> reply_lost_ = false;
  std::atomic<Executor*> giver_ = nullptr;
  Closure give_back_;
};

}  // namespace henge
