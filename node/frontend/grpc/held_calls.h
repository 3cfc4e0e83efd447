// Prevents a unary call from starting after its client has cancelled it (T51).
//
// After a stall, the process may find both a call and its cancellation in a socket, and gRPC reports the call first.
// Calls that arrive right after a stall are therefore delayed, so that their cancellations can catch up.
#pragma once

#include <grpcpp/support/server_callback.h>

#include <atomic>
#include <memory>
#include <utility>

#include "core/runtime/client_presence.h"
#include "node/shards/node.h"

namespace henge {

// A unary call that records its cancellation in presence(). gRPC owns it, and runs its reactions on its own threads.
class CancellableCall : public grpc::ServerUnaryReactor {
 public:
  const std::shared_ptr<ClientPresence>& presence() const { return presence_; }

 protected:
  void OnCancel() override { presence_->NoteEnded(); }
  void OnDone() override { delete this; }

 private:
  const std::shared_ptr<ClientPresence> presence_ = std::make_shared<ClientPresence>();
};

// Notices that the process has stalled when a periodic timer fires late, and briefly delays the calls that arrive next.
// Their cancellations can then arrive first. Thread-safe. The gRPC service and the timer, which runs on the control
// loop, share ownership.
class StallGate : public std::enable_shared_from_this<StallGate> {
 public:
  explicit StallGate(Node& node) : node_(node) {}

  void Start() {
    node_.executor(0).Post([self = shared_from_this()] { self->Tick(); });
  }

  // Runs `serve` at once or, after a stall, a moment later on the control loop.
  template <class Serve>
  void Pass(Serve serve) {
    const MonotonicTime now = node_.shard(0).now();
    if (!IsStalled(now) && now >= wary_until_.load()) return serve();
    Executor& loop = node_.executor(0);
    loop.Post(
        [&loop, now, serve = std::move(serve)]() mutable { loop.RunAt(now + kCancellationTime, std::move(serve)); });
  }

 private:
  static constexpr Duration kTickPause = std::chrono::milliseconds(200);
  static constexpr Duration kLateTick = std::chrono::milliseconds(150);
  static constexpr Duration kCancellationTime = std::chrono::milliseconds(100);

  bool IsStalled(MonotonicTime now) const { return now - kLateTick > tick_at_.load(); }

  void Tick() {
    const MonotonicTime now = node_.shard(0).now();
    if (IsStalled(now)) wary_until_ = now + kTickPause;
    tick_at_ = now + kTickPause;
    node_.executor(0).RunAt(tick_at_, [self = shared_from_this()] { self->Tick(); });
  }

  Node& node_;
  std::atomic<MonotonicTime> tick_at_ = MonotonicTime::max();
  std::atomic<MonotonicTime> wary_until_ = MonotonicTime::min();
};

}  // namespace henge
