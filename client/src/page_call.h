// A PageCall fetches one page of a scan or a range. It chooses a node, and asks another if that one fails or is too
// slow.
//
// Its calls and timers keep it alive. It runs on the client's IO threads, on one at a time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/src/calls/retry_policy.h"
#include "client/src/calls/wire.h"
#include "client/src/transport/engine.h"
#include "client/src/transport/single_call.h"
#include "core/base/backoff.h"

namespace henge::sdk {

// Moves the keys and values out of `entries` into ScanItems. `now_ms` is the time in the reply that carried them.
std::vector<ScanItem> TakeItems(google::protobuf::RepeatedPtrField<v1::ScanEntry>* entries, int64_t now_ms);

template <class Request, class Reply>
class PageCall : public std::enable_shared_from_this<PageCall<Request, Reply>> {
 public:
  // Receives the result. The reply is valid only if the status is OK.
  using Done = std::function<void(absl::Status, Reply&, int attempts)>;

  // Starts a call. It keeps only a weak reference to `engine`, and fails if the client is destroyed.
  static void Start(const std::shared_ptr<Engine>& engine, Request request, SteadyTime deadline, Done done) {
    auto call = std::make_shared<PageCall>(engine, std::move(request), deadline, std::move(done));
    engine->loop().Post([call = std::move(call)] { call->Ask(); });
  }

  PageCall(const std::shared_ptr<Engine>& engine, Request request, SteadyTime deadline, Done done)
      : engine_(engine), deadline_(deadline), done_(std::move(done)), request_(std::move(request)) {}

 private:
  static constexpr bool kIsRange = std::is_same_v<Request, v1::RangeRequest>;
  // The timeout of an attempt at a page is this multiple of the timeout of an attempt at a single key.
  static constexpr int kPageTimeout = 2;
  static constexpr SteadyDuration kPageTrialTimeout = std::chrono::milliseconds(100);
  static constexpr SteadyDuration kBusyPause = std::chrono::milliseconds(20);

  void Ask() {
    const std::shared_ptr<Engine> engine = engine_.lock();
    if (engine == nullptr || engine->dispatcher().closed()) return Fail(absl::CancelledError("the client has ended"));
    asked_at_ = SteadyClock::now();
    const SteadyDuration left = deadline_ - asked_at_;
    if (left <= SteadyDuration::zero()) {
      return Fail(absl::DeadlineExceededError(
          absl::StrCat("the ", kIsRange ? "range" : "scan", "'s page did not come in time: give it a longer timeout")));
    }
    ++attempts_;
    node_ = Choose(engine->topology());
    if (node_ == nullptr) {
      const absl::Status why = engine->topology().NoneConnected();
      return RetryOrFail(*engine, {.code = why.code(), .cause = AttemptFailure::Cause::kNotSent}, why, left);
    }
    const bool has_other = engine->topology().view()->HasOther(*node_);
    const SteadyDuration time = has_other ? std::min(left, AttemptTimeout(engine->options().retry)) : left;
    is_shortened_ = time < left;
    request_.set_asks_others(has_other);
    const auto budget =
        std::chrono::duration_cast<std::chrono::microseconds>(ServerBudget(node_->TimeAtNode(time))).count();
    request_.set_budget_us(static_cast<uint64_t>(std::max<int64_t>(budget, 1)));
    // The call runs on the connection's loop, because the reply updates the connection's state.
    SingleCall<Request, Reply>::Run(
        node_->loop(), node_, {SingleKind::kRead, asked_at_ + time}, &Send, request_,
        [self = this->shared_from_this()](const SingleEnd& end, Reply& reply) { self->OnReply(end, reply); });
  }

  static auto Send(const NodeStubs& node, grpc::ClientContext* context, const Request& request,
                   grpc::CompletionQueue* queue) -> typename SingleCall<Request, Reply>::Rpc {
    if constexpr (kIsRange) {
      return node.kv->AsyncRange(context, request, queue);
    } else {
      return node.kv->AsyncScan(context, request, queue);
    }
  }

  // Chooses the node to ask. A range query goes to the node that would serve a get of its prefix, and a scan goes to
  // any node.
  std::shared_ptr<Connection> Choose(Topology& topology) {
    Connection* chosen = nullptr;
    const RingViewPtr view = topology.view();
    if constexpr (kIsRange) {
      route_.key = request_.prefix();
      route_.bucket = request_.bucket().empty() ? "default" : request_.bucket();
      chosen = view->Choose(route_, asked_at_);
    }
    if (chosen == nullptr) return topology.AnyNode(denied_by_);
    route_.tried.at(static_cast<size_t>(attempts_) % route_.tried.size()) = route_.tried_last = chosen;
    return chosen->shared_from_this();
  }

  // Returns how long a node may take before another node is asked. A slow but live node returns a partial page within
  // that time, so its work is not lost.
  SteadyDuration AttemptTimeout(const RetryPolicy& policy) const {
    if (policy.patience <= Millis::zero()) return SteadyDuration::max();
    SteadyDuration first = kPageTimeout * policy.patience;
    // If the node has not been answering, this request mainly tests whether the node is back, so its timeout is short.
    if (kIsRange && !node_->Serves(asked_at_)) first = std::min(first, kPageTrialTimeout + node_->round_trip());
    return BackoffAfter(moves_, first, kPatienceDoublingsMax);
  }

  void OnReply(const SingleEnd& end, Reply& reply) {
    absl::Status status = end.status;
    const SteadyTime now = SteadyClock::now();
    const std::shared_ptr<Engine> engine = engine_.lock();
    if (absl::IsDeadlineExceeded(status)) {
      status = absl::Status(status.code(), absl::StrCat("no page from ", node_->address(), " in time"));
      node_->NoteSilence(now);
    } else if (status.ok()) {
      node_->NoteAnswer(now);
      status = StatusOf(reply.code(), reply.message());
      if constexpr (kIsRange) {
        if (status.ok()) node_->LatencyOf(route_)->NoteAnswer(now - asked_at_, now);
        if (engine != nullptr) engine->topology().OnStateVersion(reply.facts().state_version());
      }
    }
    if (status.ok() || engine == nullptr) return done_(std::move(status), reply, attempts_);
    // gRPC reports a call that a dying node broke off with any of several codes.
    if (absl::IsCancelled(status) || absl::IsUnknown(status)) status = absl::UnavailableError(status.message());
    AttemptFailure failure = {.code = status.code(), .did_nothing = true};
    if (node_->Renew(status, end.shown)) {
      failure.code = absl::StatusCode::kUnavailable;
    } else if (engine->topology().MayAskAnother(status, denied_by_.size() + 1)) {
      failure.code = absl::StatusCode::kUnavailable;
      denied_by_.push_back(node_.get());
    }
    if (absl::IsResourceExhausted(status)) failure.retry_after = kBusyPause;
    if (is_shortened_ && absl::IsDeadlineExceeded(status)) {
      failure.cause = AttemptFailure::Cause::kLate;
      ++moves_;
    }
    RetryOrFail(*engine, failure, node_->Explain(std::move(status)), deadline_ - now - node_->TimeForAnswer());
  }

  void RetryOrFail(Engine& engine, const AttemptFailure& failure, absl::Status why, SteadyDuration left) {
    const RetryVerdict verdict = DecideRetry(engine.options().retry, failure, attempts_, left, engine.random().Next());
    if (!verdict.retry) return Fail(std::move(why));
    engine.loop().RunAt(SteadyClock::now() + verdict.delay, [self = this->shared_from_this()] { self->Ask(); });
  }

  void Fail(absl::Status why) {
    Reply none;
    done_(std::move(why), none, attempts_);
  }

  const std::weak_ptr<Engine> engine_;
  const SteadyTime deadline_;
  const Done done_;
  Request request_;
  std::shared_ptr<Connection> node_;  // The node of the current attempt.
  SteadyTime asked_at_;
  Call route_;  // For a range query: a get of the prefix that is never sent, and only serves to choose the node.
  bool is_shortened_ = false;  // True if this attempt times out before the page's deadline.
  std::vector<const Connection*> denied_by_;
  int attempts_ = 0;
  int moves_ = 0;  // attempts that took too long
};

}  // namespace henge::sdk
