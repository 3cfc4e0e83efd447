#include "client/src/transport/dispatcher.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/src/calls/wire.h"
#include "core/base/text.h"

namespace henge::sdk {
namespace {

// A call that finds no token in the retry quota asks again after about this long.
constexpr SteadyDuration kQuotaPause = std::chrono::milliseconds(50);

// Returns how many of `nodes` may leave a call to the other owners. The next one serves it with the owners that it
// reaches. A conditional write may ask them all, since it would lose its lease on the wrong side.
int PassedOnMax(const Call& call, size_t nodes) {
  constexpr int kUsualMax = 3;
  return call.takes_lease() ? std::max(kUsualMax, static_cast<int>(nodes) - 1) : kUsualMax;
}

absl::Status Cancelled() { return absl::CancelledError("the client was closed while the call was in flight"); }

void NoteTried(Call& call, const Connection* connection) {
  call.tried[static_cast<size_t>(call.attempts - 1) % call.tried.size()] = connection;
  call.tried_last = connection;
}

// The call may go to the same nodes again.
void ForgetTried(Call& call) {
  call.tried.fill(nullptr);
  call.tried_last = nullptr;
  call.passed_on = 0;
}

// The error that the user sees: it tells the number of attempts.
absl::Status WithAttempts(const absl::Status& status, int attempts) {
  if (attempts <= 1) return status;
  return absl::Status(status.code(), absl::StrCat(status.message(), " (tried ", attempts, " times)"));
}

// Codes with which a node refuses a call because of its cluster state.
bool IsRefusal(absl::StatusCode code) {
  return code == absl::StatusCode::kInvalidArgument || code == absl::StatusCode::kFailedPrecondition ||
         code == absl::StatusCode::kNotFound;
}

// The error of a call whose time is over, with the error that came before.
absl::Status Expired(const Call& call, absl::string_view what) {
  const absl::Status& before = call.maybe_applied ? call.doubt : call.last_error;
  std::string message(what);
  if (!before.ok()) absl::StrAppend(&message, "; before that: ", before.message());
  return absl::DeadlineExceededError(message);
}

// An attempt failed, and may have been applied if the call is a mutation.
void NoteDoubt(Call& call, const absl::Status& why) {
  if (!call.is_mutation()) return;
  call.maybe_applied = true;
  call.doubt = why;
}

// A node has found that no attempt was applied.
void ForgetDoubt(Call& call) {
  call.maybe_applied = false;
  call.doubt = absl::OkStatus();
}

// A bucket that the client doesn't know yet may be a last-writer-wins one. In a typed one the later write wins, too.
bool MayUndoLaterWrites(const Call& call, const RingPtr& ring) {
  const Bucket* bucket = ring == nullptr ? nullptr : ring->state().FindBucket(call.bucket);
  const ConflictPolicy conflict =
      bucket == nullptr || bucket->typed ? ConflictPolicy::kLastWriterWins : bucket->conflict;
  return UndoesLaterWrites(call.op, call.replaces_all(), conflict);
}

// Such a verdict speaks for all attempts. A step of a range has none, since it consists of many jobs.
bool IsSequencersVerdict(const Call& call, const v1::Reply& reply) {
  const v1::Facts& facts = reply.facts();
  return call.is_mutation() && !IsRangeOp(call.op) && (facts.linearizable() || facts.typed()) && facts.needed() > 0;
}

// Returns the result of a write that has succeeded.
WriteResult ReceiptOf(const Call& call, v1::Reply& reply) {
  WriteResult result = TakeWriteResult(reply, call.attempts);
  result.blind = call.replace && result.facts.without_owner;
  // Before cluster version 0.7 a context that covers nothing is empty. A put would take it for the wish to replace all.
  const bool is_versioned = !result.facts.linearizable && !result.facts.typed;
  if (is_versioned && result.context.empty()) result.context = kCoversNothing;
  return result;
}

// The last attempt may say that it wrote nothing. An earlier one may still have been applied, and the error says so.
absl::Status ForWholeCall(const Call& call, const absl::Status& last) {
  if (!call.maybe_applied || last == call.doubt) return last;
  const std::string doubt = absl::StrCat("an attempt may have been applied: ", call.doubt.message());
  if (IsTransient(last.code())) return absl::Status(last.code(), doubt);
  return absl::Status(last.code(), absl::StrCat(last.message(), "; before that, ", doubt));
}

}  // namespace

void Dispatcher::Close() {
  closed_.store(true);
  std::lock_guard lock(room_mutex_);
  room_.notify_all();
}

bool Dispatcher::TryEnter(const Call& call, size_t factor) {
  const size_t calls = in_flight_.fetch_add(1);
  const size_t bytes = in_flight_bytes_.fetch_add(call.bytes());
  // One call may always be in flight, however large it is.
  const bool room = calls < options_.in_flight_max * factor &&
                    (calls == 0 || bytes + call.bytes() <= options_.in_flight_bytes_max * factor);
  if (room) return true;
  // No thread waits for this: the calls that fill the room are in flight still.
  in_flight_.fetch_sub(1);
  in_flight_bytes_.fetch_sub(call.bytes());
  return false;
}

bool Dispatcher::WaitToEnter(const Call& call) {
  bool entered = false;
  std::unique_lock lock(room_mutex_);
  // Release() looks at this after it has made room, so one of the two sides sees the other.
  entering_.fetch_add(1);
  room_.wait_until(lock, call.deadline, [&] {
    if (!closed_.load()) entered = TryEnter(call, /*factor=*/1);
    return entered || closed_.load();
  });
  entering_.fetch_sub(1);
  return entered;
}

bool Dispatcher::Admit(CallPtr& call, absl::FunctionRef<void()> before_waiting) {
  absl::Status refusal = CheckCall(*call);
  if (refusal.ok() && call->deadline <= call->started) {
    refusal = absl::DeadlineExceededError("no time is left for the call: give it a longer timeout");
  }
  if (refusal.ok()) {
    if (TryEnter(*call, /*factor=*/1)) return true;
    if (in_io_thread_()) {
      // It mostly follows a call that has ended, so it is let in where others wait.
      if (TryEnter(*call, /*factor=*/2)) return true;
    } else {
      before_waiting();
      if (WaitToEnter(*call)) {
        call->started = SteadyClock::now();
        return true;
      }
    }
    refusal = closed_.load()
                  ? Cancelled()
                  : absl::ResourceExhaustedError(absl::StrCat(
                        in_flight_.load(), " calls of ", in_flight_bytes_.load(),
                        " bytes are in flight: start fewer at once, or raise in_flight_max (", options_.in_flight_max,
                        ") or in_flight_bytes_max (", options_.in_flight_bytes_max, ")"));
  }
  // Ended calls give their place back, so it must have one.
  in_flight_.fetch_add(1);
  in_flight_bytes_.fetch_add(call->bytes());
  EndSoon(loop_, std::move(call), std::move(refusal));
  return false;
}

void Dispatcher::Start(CallPtr call) {
  if (!Admit(call, [] {})) return;
  RingViewPtr view = topology_->view();
  Attempt(loop_, std::move(call), *view, Connection::When::kNow);
}

void Dispatcher::Continue(CallPtr call) {
  in_flight_.fetch_add(1);
  in_flight_bytes_.fetch_add(call->bytes());
  absl::Status refusal = CheckCall(*call);
  if (!refusal.ok()) return EndSoon(loop_, std::move(call), std::move(refusal));
  RingViewPtr view = topology_->view();
  Attempt(loop_, std::move(call), *view, Connection::When::kNow);
}

void Dispatcher::ContinueAfter(SteadyDuration pause, CallPtr call) {
  in_flight_.fetch_add(1);
  in_flight_bytes_.fetch_add(call->bytes());
  RetryLater(loop_, std::move(call), pause, /*cost=*/0);
}

void Dispatcher::StartAll(std::vector<CallPtr> calls) {
  RingViewPtr view = topology_->view();
  std::vector<Connection*> used;
  const auto flush = [&used] {
    for (Connection* connection : used) connection->Flush();
    used.clear();
  };
  for (CallPtr& call : calls) {
    if (!Admit(call, flush)) continue;
    Connection* connection = Attempt(loop_, std::move(call), *view, Connection::When::kWithFlush);
    if (connection != nullptr && std::find(used.begin(), used.end(), connection) == used.end()) {
      used.push_back(connection);
    }
  }
  flush();
}

Connection* Dispatcher::Attempt(IoLoop& loop, CallPtr call, const RingView& view, Connection::When when) {
  if (call->needs_only_ring && topology_->has_ring()) {
    loop.Post([this, call = std::move(call)] {
      Release(*call);
      call->read_done(ReadResult());
    });
    return nullptr;
  }
  ++call->attempts;
  // Reading the clock is a good part of a call's cost.
  SteadyTime now = call->attempts == 1 ? call->started : SteadyClock::now();
  // A connection may break between the choice and the sending. It is then no longer ready, and the next choice differs.
  for (size_t i = 0; i <= view.all().size() && !call->needs_only_ring; ++i) {
    Connection* connection = view.Choose(*call, now);
    if (connection == nullptr || closed_.load(std::memory_order_relaxed)) break;
    NoteTried(*call, connection);
    call->asks_others = view.HasOther(*connection);
    call->wants_majority = call->passed_on < PassedOnMax(*call, view.all().size()) && view.HasUntriedOwner(*call);
    if (connection->Send(call, now, when)) return connection;
  }
  if (closed_.load()) {
    EndSoon(loop, std::move(call), Cancelled());
    return nullptr;
  }
  absl::Status status = topology_->NoneConnected();
  AttemptFailure failure = {.code = status.code(), .cause = AttemptFailure::Cause::kNotSent, .did_nothing = true};
  RetryOrEnd(loop, std::move(call), failure, std::move(status));
  return nullptr;
}

void Dispatcher::Again(IoLoop& loop, CallPtr call) {
  RingViewPtr view = topology_->view();
  Attempt(loop, std::move(call), *view, Connection::When::kNow);
}

void Dispatcher::OnReply(CallPtr call, Connection& from, v1::Reply& reply) {
  if (call->several != nullptr) call->several->answer = TakeAnswer(*call, reply);
  if (reply.code() == 0 || (call->op == ClientOp::kGet && IsOfAbsentKey(reply))) {
    // A retry that succeeds pays for two: once the cluster serves again, the calls that wait follow quickly.
    quota_.Refund(1 + 2 * call->tokens);
    from.NoteSuccess();
    Release(*call);
    if (call->is_mutation()) {
      call->write_done(ReceiptOf(*call, reply));
    } else {
      const bool known = reply.own() <= static_cast<uint32_t>(reply.values_size());
      if (call->own != nullptr) *call->own = known ? reply.own() : 0;
      call->read_done(TakeReadResult(reply, call->attempts));
    }
    return;
  }
  if (IsSequencersVerdict(*call, reply)) {
    from.NoteSuccess();
    Release(*call);
    return call->write_done(TakeWriteResult(reply, call->attempts));
  }
  AttemptFailure failure;
  failure.code = StatusOf(reply).code();
  failure.retry_after = std::chrono::milliseconds(std::max<int64_t>(reply.retry_after_ms(), 0));
  if (call->may_give_way && reply.facts().without_owner()) return End(std::move(call), StatusOf(reply));
  // A node that refuses a request itself seeks no quorum for it. It calls a refused retry "unknown", for the whole
  // call. A first attempt that is "unknown" is in doubt: the node has passed it on, and got no answer.
  const bool refused = reply.facts().needed() == 0;
  const bool not_applied = OutcomeOf(reply) == Outcome::kNotApplied;
  failure.read = !call->is_mutation();
  failure.did_nothing = failure.read ? refused : not_applied || (refused && call->maybe_applied);
  if (!failure.did_nothing) NoteDoubt(*call, StatusOf(reply));
  if (!failure.read && !refused) call->facts = FactsOf(reply.facts(), call->attempts);
  // The node needed longer than the attempt had (Request.valid_until_us). It may call a refused retry "unknown".
  if (failure.code == absl::StatusCode::kDeadlineExceeded) ++call->moves;
  if (failure.code == absl::StatusCode::kAborted && not_applied) ForgetDoubt(*call);
  if (call->may_redo != nullptr) *call->may_redo = reply.may_redo();
  if (call->wants_majority && failure.did_nothing && failure.code == absl::StatusCode::kUnavailable) ++call->passed_on;
  // A node with an older cluster state may refuse what another one serves, such as a call to a new bucket.
  const bool behind = reply.facts().state_version() != 0 && reply.facts().state_version() < topology_->known_version();
  if (failure.did_nothing && behind && IsRefusal(failure.code)) failure.code = absl::StatusCode::kUnavailable;
  // The node has room for other keys. The call comes back later, since another node would need the same lease (P43).
  const bool busy_key = failure.did_nothing && reply.busy_key();
  if (busy_key) ForgetTried(*call);
  // The first attempt of a replacing write has so little time that a healthy node may miss it.
  const bool was_hurried = call->replace && call->attempts == 1 && failure.code == absl::StatusCode::kDeadlineExceeded;
  if (failure.did_nothing && !busy_key && !was_hurried && IsTransient(failure.code)) from.Avoid(SteadyClock::now());
  if (!failure.did_nothing && IsTransient(failure.code)) from.NoteFailure(SteadyClock::now());
  // Only this node's copy of the record is damaged, until it is mended. Another owner can serve the call.
  if (failure.did_nothing && failure.code == absl::StatusCode::kDataLoss) failure.code = absl::StatusCode::kUnavailable;
  if (failure.did_nothing && IsDenial(StatusOf(reply))) {
    const bool goes_on =
        from.RenewSession(StatusOf(reply)) || topology_->MayAskAnother(StatusOf(reply), ++call->denials);
    if (goes_on) failure.code = absl::StatusCode::kUnavailable;
  }
  RetryOrEnd(from.loop(), std::move(call), failure, from.Explain(StatusOf(reply)));
}

void Dispatcher::OnLost(CallPtr call, Connection& from, const absl::Status& why) {
  NoteDoubt(*call, why);
  AttemptFailure failure{.code = why.code(), .cause = AttemptFailure::Cause::kLost};
  // The node may live although the connection broke.
  if (MayUndoLaterWrites(*call, topology_->view()->ring())) {
    failure.valid_for = std::max(call->valid_until - SteadyClock::now(), SteadyDuration::zero());
  }
  RetryOrEnd(from.loop(), std::move(call), failure, why);
}

void Dispatcher::OnLate(CallPtr call, Connection& from) {
  absl::Status status = absl::UnavailableError(absl::StrCat("no answer from ", AbslText(from.address())));
  NoteDoubt(*call, status);
  ++call->moves;
  const AttemptFailure failure{.code = status.code(), .cause = AttemptFailure::Cause::kLate};
  RetryOrEnd(from.loop(), std::move(call), failure, std::move(status));
}

void Dispatcher::OnExpired(CallPtr call, Connection& from) {
  std::string what = absl::StrCat("no answer from ", AbslText(from.address()), " before the deadline");
  // A node waits for missing owners until shortly before the deadline. On a busy machine its report comes too late.
  const std::vector<std::string> missing = topology_->view()->OwnersNotConnected(*call);
  if (call->deadline - call->since < call->time_for_answer) {
    what = absl::StrCat("too little time was left for ", AbslText(from.address()), ", whose answers take ",
                        std::chrono::ceil<Millis>(from.round_trip()).count(), " ms: give the call a longer timeout");
  } else if (!missing.empty()) {
    absl::StrAppend(&what, ". It may have waited for ", absl::StrJoin(missing, " and "),
                    ", to which this client has no connection");
  }
  absl::Status status = Expired(*call, what);
  NoteDoubt(*call, status);
  End(std::move(call), std::move(status));
}

void Dispatcher::OnUnsent(CallPtr call, Connection& from) {
  if (IsTooLateToBegin(*call, SteadyClock::now())) {
    absl::Status status =
        Expired(*call, absl::StrCat(AbslText(from.address()), " had no room for the call before its deadline"));
    return End(std::move(call), std::move(status));
  }
  absl::Status status = absl::UnavailableError(absl::StrCat(AbslText(from.address()), " had no room for the call"));
  const AttemptFailure failure{.code = status.code(), .did_nothing = true};
  RetryOrEnd(from.loop(), std::move(call), failure, std::move(status));
}

void Dispatcher::RetryOrEnd(IoLoop& loop, CallPtr call, const AttemptFailure& failure, absl::Status status) {
  if (closed_.load()) return EndSoon(loop, std::move(call), Cancelled());
  // An attempt whose answer can't come back in time would only hide this error.
  SteadyDuration left = call->deadline - SteadyClock::now();
  if (failure.cause == AttemptFailure::Cause::kAnswered) left -= call->time_for_answer;
  const RetryVerdict verdict = DecideRetry(options_.retry, failure, call->attempts, left, random_.Next());
  // The caller may write into the range once the call has ended, so the lost step must be over by then.
  if (!verdict.retry && call->op == ClientOp::kDeleteRange && failure.valid_for > SteadyDuration::zero()) {
    loop.RunAt(SteadyClock::now() + failure.valid_for,
               [this, call = std::move(call), status = std::move(status)]() mutable {
                 End(std::move(call), std::move(status));
               });
    return;
  }
  if (!verdict.retry) return EndSoon(loop, std::move(call), std::move(status));
  call->last_error = std::move(status);
  call->tokens = 0;
  if (verdict.delay == SteadyDuration::zero() && verdict.cost == 0) return Again(loop, std::move(call));
  RetryLater(loop, std::move(call), verdict.delay, verdict.cost);
}

void Dispatcher::RetryLater(IoLoop& loop, CallPtr call, SteadyDuration delay, int cost) {
  loop.RunAt(SteadyClock::now() + delay, [this, &loop, cost, call = std::move(call)]() mutable {
    const SteadyTime now = SteadyClock::now();
    if (closed_.load()) return EndSoon(loop, std::move(call), Cancelled());
    if (cost == 0 || quota_.TryTake(cost, now)) {
      call->tokens = cost;
      return Again(loop, std::move(call));
    }
    const SteadyDuration pause = kQuotaPause / 2 + SteadyDuration(random_.Next() % kQuotaPause.count());
    if (now + pause + call->time_for_answer + kAttemptTimeMin < call->deadline) {
      return RetryLater(loop, std::move(call), pause, cost);
    }
    absl::Status status = call->last_error;
    End(std::move(call), std::move(status));
  });
}

void Dispatcher::End(CallPtr call, absl::Status status) {
  Release(*call);
  status = WithAttempts(ForWholeCall(*call, status), call->attempts);
  if (!call->is_mutation()) return call->read_done(std::move(status));
  WriteResult result;
  result.outcome = call->maybe_applied ? Outcome::kUnknown : Outcome::kNotApplied;
  result.status = std::move(status);
  // With an empty context the caller's next put would replace all values.
  result.context = call->context;
  result.facts = call->facts;
  result.facts.attempts = call->attempts;
  call->write_done(std::move(result));
}

// Ends the call later, because a completion function must not run inside the user's own call of GetAsync or the like.
void Dispatcher::EndSoon(IoLoop& loop, CallPtr call, absl::Status status) {
  loop.Post([this, call = std::move(call), status = std::move(status)]() mutable {
    End(std::move(call), std::move(status));
  });
}

void Dispatcher::Release(const Call& call) {
  in_flight_.fetch_sub(1);
  in_flight_bytes_.fetch_sub(call.bytes());
  if (entering_.load() == 0) return;
  std::lock_guard lock(room_mutex_);
  room_.notify_all();
}

}  // namespace henge::sdk
