// Runs calls: admits each one, sends it to a node, retries it until its deadline if that may help, and completes it
// once.
//
// Thread-safe. Owned by the Engine. Users' functions run on IO threads, without any lock held. The result of a call
// stands for all its attempts: if any of them may have been applied, the outcome is not "not applied".
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <vector>

#include "absl/functional/function_ref.h"
#include "client/src/calls/retry_policy.h"
#include "client/src/calls/retry_quota.h"
#include "client/src/transport/connection.h"
#include "client/src/transport/topology.h"

namespace henge::sdk {

class Dispatcher final : public CallSink {
 public:
  // `in_io_thread` tells whether the caller is one of the client's own threads, which must not wait.
  Dispatcher(const ClientOptions& options, IoLoop& loop, RandomIds& random, std::function<bool()> in_io_thread)
      : options_(options),
        loop_(loop),
        random_(random),
        in_io_thread_(std::move(in_io_thread)),
        quota_(options.retry.quota_tokens, SteadyClock::now()) {}

  // Once, before the first call and the first connection.
  void SetTopology(Topology* topology) { topology_ = topology; }

  // Both wait while too much is in flight, but not on an IO thread.
  void Start(CallPtr call);
  // Starts the second step of an operation whose first one has just ended. It takes over that one's room, and never
  // waits. The step has time left.
  void Continue(CallPtr call);
  // As Continue, for a call that passed the checks before. The call keeps its room during the pause.
  void ContinueAfter(SteadyDuration pause, CallPtr call);
  // Sends the calls to one node in as few frames as hold them.
  void StartAll(std::vector<CallPtr> calls);

  // From now on calls end with CANCELLED.
  void Close();
  bool closed() const { return closed_.load(); }

  void OnReply(CallPtr call, Connection& from, v1::Reply& reply) override;
  void OnLost(CallPtr call, Connection& from, const absl::Status& why) override;
  void OnExpired(CallPtr call, Connection& from) override;
  void OnUnsent(CallPtr call, Connection& from) override;
  void OnLate(CallPtr call, Connection& from) override;
  void OnStateVersion(uint64_t version) override { topology_->OnStateVersion(version); }
  void OnReadiness() override { topology_->OnReadiness(); }
  bool HasOther(const Connection& than) override { return topology_->view()->HasOther(than); }

 private:
  // Returns false if the call is refused; it then ends by itself. Runs `before_waiting` before it waits for room.
  bool Admit(CallPtr& call, absl::FunctionRef<void()> before_waiting);
  // Counts the call as in flight if there is room, in bounds that are `factor` times the usual ones.
  bool TryEnter(const Call& call, size_t factor);
  // Returns false if there was no room until the call's deadline.
  bool WaitToEnter(const Call& call);
  // Returns the connection that has taken the call, or null if the call must wait or has ended. A call that isn't sent
  // continues on `loop`, which must not have ended.
  Connection* Attempt(IoLoop& loop, CallPtr call, const RingView& view, Connection::When when);
  void Again(IoLoop& loop, CallPtr call);
  // After a failed attempt: makes another one, or ends the call.
  void RetryOrEnd(IoLoop& loop, CallPtr call, const AttemptFailure& failure, absl::Status status);
  // Makes the next attempt after `delay`, once the quota has `cost` tokens.
  void RetryLater(IoLoop& loop, CallPtr call, SteadyDuration delay, int cost);
  void End(CallPtr call, absl::Status status);
  // As End, later, on `loop`.
  void EndSoon(IoLoop& loop, CallPtr call, absl::Status status);
  void Release(const Call& call);

  const ClientOptions options_;
  IoLoop& loop_;
  RandomIds& random_;
  const std::function<bool()> in_io_thread_;
  RetryQuota quota_;
  Topology* topology_ = nullptr;
  std::atomic<bool> closed_{false};
  std::atomic<size_t> in_flight_{0};
  std::atomic<size_t> in_flight_bytes_{0};
  std::atomic<int> entering_{0};  // threads that wait for room
  std::mutex room_mutex_;
  std::condition_variable room_;
};

}  // namespace henge::sdk
