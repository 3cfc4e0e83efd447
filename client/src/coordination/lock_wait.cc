#include "client/src/coordination/lock_wait.h"

#include <grpcpp/client_context.h>
#include <grpcpp/completion_queue.h>

#include <algorithm>
#include <chrono>
#include <thread>

#include "absl/strings/str_cat.h"
#include "client/src/calls/wire.h"
#include "client/src/transport/grpc_status.h"
#include "core/base/backoff.h"
#include "core/base/status_macros.h"
#include "core/model/messages/key_commands.h"

namespace henge::sdk {
namespace {

constexpr SteadyDuration kCancelPollInterval = std::chrono::milliseconds(100);
// The time that a call gets on top of its wait for the lock. It allows the cluster to elect a sequencer (the leader of
// the lock's partition), and to write the grant.
constexpr SteadyDuration kLockAnswerTime = std::chrono::seconds(1);
constexpr SteadyDuration kLockPauseFirst = std::chrono::milliseconds(10);
constexpr int kLockPauseDoublingsMax = 4;
constexpr Millis kLockWaitMax = std::chrono::hours(24 * 365 * 100);

}  // namespace

LockWait::LockWait(Engine& engine, std::string_view name, const LockOptions& options, uint64_t holder)
    : engine_(engine), options_(options) {
  call_.op = ClientOp::kLock;
  call_.key = name;
  call_.bucket = options.bucket;
  call_.value = options.value;
  call_.ttl_ms = options.ttl.count();
  call_.holder = holder;
}

absl::StatusOr<LockGrant> LockWait::Run() {
  HENGE_RETURN_IF_ERROR(CheckCall(call_));
  const SteadyTime begun = SteadyClock::now();
  const SteadyTime wait_until = begun + std::min(options_.wait.value_or(kLockWaitMax), kLockWaitMax);
  // Even a client that doesn't wait for the lock's holder waits for an available node, up to its usual timeout.
  const SteadyTime deadline = std::max(wait_until, begun + std::min(engine_.options().timeout, kLockWaitMax));
  for (int failures = 0;;) {
    absl::StatusOr<LockGrant> grant = Ask(wait_until);
    const SteadyTime now = SteadyClock::now();
    // A grant may be stale if this process has paused. The next call then renews the lock or queues again.
    if (grant.ok() && now - grant->asked < options_.ttl * 2 / 3) return grant;
    if (grant.ok()) grant = absl::DeadlineExceededError("the lock was granted too late for its TTL: give a longer one");
    if (Cancelled()) return absl::CancelledError("the wait for the lock was cancelled");
    const bool is_held = absl::IsAborted(grant.status());
    call_.denials = IsDenial(grant.status()) ? call_.denials + 1 : 0;
    const bool may_pass =
        IsTransient(grant.status().code()) || engine_.topology().MayAskAnother(grant.status(), call_.denials);
    if (is_held ? now >= wait_until : !may_pass || now >= deadline) return grant;
    if (options_.on_wait != nullptr) options_.on_wait(grant.status());
    failures = is_held ? 0 : failures + 1;
    if (failures > 1) std::this_thread::sleep_for(BackoffAfter(failures - 2, kLockPauseFirst, kLockPauseDoublingsMax));
  }
}

absl::StatusOr<LockGrant> LockWait::Ask(SteadyTime wait_until) {
  const SteadyTime now = SteadyClock::now();
  const RingViewPtr view = engine_.topology().view();
  Connection* const node = view->Choose(call_, now);
  if (node == nullptr) return engine_.topology().NoneConnected();
  const SteadyDuration wait = std::clamp<SteadyDuration>(wait_until - now, SteadyDuration::zero(),
                                                         LockWaitMax(static_cast<uint64_t>(options_.ttl.count())));
  call_.asks_others = view->HasOther(*node);
  call_.deadline = now + wait + kLockAnswerTime;
  v1::Request request;
  FillRequest(call_, now + node->round_trip(), &request);
  request.set_wait(wait > SteadyDuration::zero());
  // The node holds a call for nearly its whole time budget. The last call therefore gets a budget that ends the wait at
  // `wait_until`.
  if (request.wait() && now + wait >= wait_until) {
    request.set_budget_us(
        static_cast<uint64_t>(std::chrono::ceil<std::chrono::microseconds>(wait + kTimeToGrantMax).count()));
  }
  const absl::StatusOr<v1::Reply> reply = Send(*node, request, wait + kLockAnswerTime);
  absl::Status status = reply.ok() ? StatusOf(*reply) : reply.status();
  if (reply.ok() && reply->facts().state_version() > 0) {
    engine_.loop().Post(
        [&engine = engine_, version = reply->facts().state_version()] { engine.topology().OnStateVersion(version); });
    // A node with an older cluster state may not know the bucket yet.
    if (absl::IsNotFound(status) && reply->facts().state_version() < view->version()) {
      status = absl::UnavailableError(status.message());
    }
  }
  const bool decided = reply.ok() && reply->facts().needed() > 0;
  may_be_listed_ =
      may_be_listed_ || !reply.ok() || OutcomeOf(*reply) != Outcome::kNotApplied || (decided && request.wait());
  if (!decided) {
    call_.tried[static_cast<size_t>(call_.attempts++) % call_.tried.size()] = call_.tried_last = node;
  }
  if (!status.ok()) return node->Explain(std::move(status));
  return LockGrant{reply->version(), now};
}

absl::StatusOr<v1::Reply> LockWait::Send(Connection& node, const v1::Request& request, SteadyDuration timeout) const {
  const absl::StatusOr<NodeStubsPtr> stubs = node.channel().GetForWait();
  if (!stubs.ok()) return absl::UnavailableError(absl::StrCat(node.address(), ": ", stubs.status().message()));
  const SteadyTime asked = SteadyClock::now();
  grpc::CompletionQueue queue;
  grpc::ClientContext context;
  context.set_deadline(ToGprTime(asked + timeout));
  const Proof shown = node.Introduce(&context, **stubs);
  v1::Reply reply;
  grpc::Status end;
  const auto call = (*stubs)->kv->AsyncLock(&context, request, &queue);
  call->Finish(&reply, &end, &reply);
  void* tag = nullptr;
  bool ok = false;
  while (queue.AsyncNext(&tag, &ok, ToGprTime(SteadyClock::now() + kCancelPollInterval)) ==
         grpc::CompletionQueue::TIMEOUT) {
    if (Cancelled() || (*stubs)->slots->IsRetired()) context.TryCancel();
    if (SteadyClock::now() - asked > node.patience()) node.CheckLife();
  }
  const absl::Status status = FromGrpc(end);
  if (status.ok() && node.Renew(StatusOf(reply), shown)) return absl::UnavailableError(reply.message());
  if (status.ok()) return reply;
  node.channel().Distrust(**stubs);
  if (absl::IsDeadlineExceeded(status)) node.NoteUnanswered(asked);
  if (absl::IsUnimplemented(status)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the node at ", node.address(), " has no locks: install the same henged on all nodes"));
  }
  // gRPC reports a call that a dying node broke off with any of several codes.
  const bool broken_off = absl::IsCancelled(status) || absl::IsUnknown(status) || IsTransient(status.code());
  return broken_off ? absl::UnavailableError(absl::StrCat("no answer from ", node.address(), ": ", status.message()))
                    : status;
}

}  // namespace henge::sdk
