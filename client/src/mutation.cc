// Puts and deletes. Without a context the node replaces what the key holds (P50).
//
// Before cluster version 0.6 the client reads the key first: what it replaces is then what it saw. If other writers
// fill the record between the read and the put, the client reads again.
#include <algorithm>
#include <memory>
#include <utility>

#include "client/src/calls/retry_policy.h"
#include "client/src/impl.h"
#include "core/base/release_level.h"

namespace henge {
inline namespace v0 {

using sdk::CallPtr;
using sdk::NotApplied;
using sdk::SteadyClock;
using sdk::SteadyDuration;
using sdk::SteadyTime;

bool Client::Impl::IsSequenced(const CallOptions& options) const {
  const RingPtr ring = engine_->topology().view()->ring();
  const Bucket* bucket = ring == nullptr ? nullptr : ring->state().FindBucket(options.bucket);
  return bucket != nullptr && (bucket->linearizable() || bucket->typed);
}

bool Client::Impl::IsStrict(const CallOptions& options) const {
  if (options.quorum.strict) return true;
  const RingPtr ring = engine_->topology().view()->ring();
  const Bucket* bucket = ring == nullptr ? nullptr : ring->state().FindBucket(options.bucket);
  return bucket != nullptr && bucket->mode == BucketMode::kStrict;
}

bool Client::Impl::HasLevel(ReleaseLevel level) const {
  const RingPtr ring = engine_->topology().view()->ring();
  return ring != nullptr && ring->state().level >= level;
}

bool Client::Impl::TakesLeases(const CallOptions& options) const {
  return HasLevel(IsStrict(options) ? kLevelOfLeases : kLevelOfReplacingWrites);
}

void Client::Impl::AwaitRing(CallOptions options, std::function<void(Impl&, CallOptions)> start,
                             std::function<void(absl::Status)> fail) {
  CallPtr call = NewCall(ClientOp::kGet, "any", options);
  call->needs_only_ring = true;
  call->read_done = [weak = weak_from_this(), options = std::move(options), deadline = call->deadline,
                     start = std::move(start), fail = std::move(fail)](const absl::StatusOr<ReadResult>& read) mutable {
    if (!read.ok()) return fail(read.status());
    const std::shared_ptr<Impl> impl = weak.lock();
    if (impl == nullptr) return fail(absl::CancelledError("the client has ended"));
    options.timeout = std::chrono::ceil<Millis>(deadline - SteadyClock::now());
    start(*impl, std::move(options));
  };
  dispatcher().Start(std::move(call));
}

void Client::Impl::StartMutation(ClientOp op, std::string_view key, std::string value, std::string_view context,
                                 CallOptions options, sdk::WriteDone done) {
  if (KnowsRing()) {
    return dispatcher().Start(MutationCall(op, key, std::move(value), context, std::move(options), std::move(done)));
  }
  auto start = [op, key = std::string(key), value = std::move(value), context = std::string(context), done](
                   Impl& impl, CallOptions left) {
    impl.StartMutation(op, key, value, context, std::move(left), done);
  };
  AwaitRing(std::move(options), std::move(start), [done](absl::Status why) { done(NotApplied(std::move(why))); });
}

struct Client::Impl::Mutation {
  ClientOp op;
  CallOptions options;
  SteadyTime deadline;
  sdk::WriteDone done;
  bool may_be_blind = false;  // a sloppy put is always taken (P14)
  bool one_will_do = false;   // a sloppy mutation of a single replica
  int refusals = 0;           // of writes, after each of which the key was read again
  absl::Status refusal{};     // the last of them
};

CallPtr Client::Impl::MutationCall(ClientOp op, std::string_view key, std::string value, std::string_view context,
                                   CallOptions options, sdk::WriteDone done) {
  const bool put = op == ClientOp::kPut;
  const bool as_given = !context.empty() || (put && options.blind);
  const bool is_set = !as_given && IsSequenced(options);
  const bool replaces = !as_given && !is_set && HasLevel(kLevelOfReplacingWrites);
  if (as_given || is_set || replaces) {
    CallPtr call = NewCall(is_set && put ? ClientOp::kSet : op, key, options);
    call->replace = replaces;
    call->value = std::move(value);
    call->context = context;
    call->write_done = std::move(done);
    return call;
  }
  const bool sloppy = !IsStrict(options);
  const bool one = options.quorum.replicas == 1;
  const SteadyTime deadline = DeadlineOf(options.timeout);
  return ReadBefore(std::make_shared<Mutation>(Mutation{.op = op,
                                                        .options = std::move(options),
                                                        .deadline = deadline,
                                                        .done = std::move(done),
                                                        .may_be_blind = put && sloppy,
                                                        .one_will_do = one && sloppy}),
                    key, std::move(value), /*replicas=*/0, SteadyDuration::zero());
}

CallPtr Client::Impl::ReadBefore(std::shared_ptr<Mutation> mutation, std::string_view key, std::string value,
                                 uint32_t replicas, SteadyDuration pause) {
  CallOptions options = mutation->options;
  options.quorum = {.replicas = replicas, .strict = mutation->options.quorum.strict};
  CallPtr call = NewCall(ClientOp::kGet, key, options);
  call->started += pause;
  call->last_error = mutation->refusal;
  const bool has_next = mutation->one_will_do && replicas == 0;
  const SteadyTime half = call->started + (mutation->deadline - call->started) / 2;
  call->deadline = mutation->may_be_blind || has_next ? half : mutation->deadline;
  // A client that asks for one replica does not want to wait for more of them.
  const Millis patience = engine_->options().retry.patience;
  if (has_next && patience > Millis::zero()) call->deadline = std::min(half, call->started + patience);
  call->may_give_way = mutation->may_be_blind;
  // The value waits in the read's call, where it counts as in flight. That call lives until `read_done` returns.
  call->value = std::move(value);
  call->read_done = [weak = weak_from_this(), first = call.get(), mutation = std::move(mutation),
                     has_next](absl::StatusOr<ReadResult> seen) {
    const bool out_of_reach = absl::IsUnavailable(seen.status()) || absl::IsDeadlineExceeded(seen.status());
    if (!seen.ok() && !(out_of_reach && (mutation->may_be_blind || has_next))) {
      return mutation->done(NotApplied(seen.status()));
    }
    if (seen.ok() && seen->facts.without_owner && mutation->op == ClientOp::kDelete) {
      return mutation->done(NotApplied(absl::UnavailableError(
          "no owner of the key answers, and their values would come back after a delete: try again")));
    }
    const std::shared_ptr<Impl> impl = weak.lock();
    if (impl == nullptr) return mutation->done(NotApplied(absl::CancelledError("the client has ended")));
    const Millis left = std::chrono::duration_cast<Millis>(mutation->deadline - SteadyClock::now());
    if (left <= Millis::zero()) {
      const absl::Status late = absl::DeadlineExceededError("the read before the write took all the time");
      return mutation->done(NotApplied(mutation->refusals > 0 ? mutation->refusal : late));
    }
    if (!seen.ok() && has_next) {
      return impl->dispatcher().Continue(
          impl->ReadBefore(mutation, first->key, std::move(first->value), /*replicas=*/1, SteadyDuration::zero()));
    }
    mutation->options.timeout = left;
    // The client didn't know the bucket yet. With a context the write would be a compare-and-set.
    const bool sequenced = seen.ok() && (seen->facts.linearizable || seen->facts.typed);
    const ClientOp op = sequenced && mutation->op == ClientOp::kPut ? ClientOp::kSet : mutation->op;
    CallPtr write = impl->NewCall(op, first->key, mutation->options);
    write->value = std::move(first->value);
    if (seen.ok() && !sequenced) write->context = std::move(seen->context);
    write->last_error = mutation->refusal;
    write->write_done = [weak, second = write.get(), mutation, blind = !seen.ok()](WriteResult result) {
      // The context is fresh, so the node refuses for versions that came after the read.
      const bool full = absl::IsFailedPrecondition(result.status) && result.outcome == Outcome::kNotApplied;
      if (full && mutation->op == ClientOp::kPut) {
        const std::shared_ptr<Impl> still = weak.lock();
        if (still != nullptr && still->ReadAgain(mutation, *second, result.status)) return;
      }
      result.blind = blind;
      result.facts.attempts += mutation->refusals;
      mutation->done(std::move(result));
    };
    impl->dispatcher().Continue(std::move(write));
  };
  return call;
}

bool Client::Impl::ReadAgain(const std::shared_ptr<Mutation>& mutation, sdk::Call& write, const absl::Status& refusal) {
  // The pauses are those after any refusal that passes.
  const sdk::AttemptFailure failure{.code = absl::StatusCode::kUnavailable, .did_nothing = true};
  const SteadyDuration left = mutation->deadline - SteadyClock::now();
  const sdk::RetryVerdict verdict =
      DecideRetry(engine_->options().retry, failure, mutation->refusals + 1, left, engine_->random().Next());
  if (!verdict.retry) return false;
  ++mutation->refusals;
  mutation->refusal = refusal;
  dispatcher().ContinueAfter(verdict.delay,
                             ReadBefore(mutation, write.key, std::move(write.value), /*replicas=*/0, verdict.delay));
  return true;
}

}  // namespace v0
}  // namespace henge
