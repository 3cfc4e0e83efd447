#include "sequencer/forwarder.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "core/runtime/timer_await.h"
#include "sequencer/model/job_failures.h"

namespace henge {
namespace {

// An owner may begin a write within this many quarters of the attempt's timeout. The rest is left for its reply.
constexpr int kBeginQuarters = 3;
// The owner may begin a long job (a script or other job that runs over many turns of the loop) within this time. The
// job may first have to wait for another long job, and for its keys to load.
constexpr Duration kLongJobBeginTime = std::chrono::seconds(10);
constexpr int64_t kFullQueueRetryAfterMs = 20;
constexpr Duration kClientPollInterval = std::chrono::milliseconds(10);
// Extra time per KiB for a large job to arrive. It suffices for 70 Mbit/s, and doubles with each pass over the owners.
constexpr Duration kTransferTimeOfKiB = std::chrono::microseconds(160);

// Returns the request fields for one attempt to forward `call`. The owner must not begin a write at or after
// `valid_until`.
ForwardTerms TermsOf(const SequencedCall& call, MonotonicTime valid_until, bool alone) {
  const ClientRequest& request = call.request;
  ForwardTerms terms{.as_fallback = call.hops > 0,
                     .retry = request.retry,
                     .mode = request.consistency.mode,
                     .retry_age = request.retry_age,
                     .valid_until = request.valid_until};
  if (call.typed && IsMutation(request.op) && !alone) terms.mode = QuorumMode::kStrict;
  if (!MustWaitOut(request)) return terms;
  terms.valid_until = valid_until;
  terms.retry = call.first_sent.has_value();
  const bool age_is_known = terms.retry && *call.first_sent != MonotonicTime::min();
  terms.retry_age = age_is_known ? valid_until - *call.first_sent : Duration{0};
  return terms;
}

absl::Status TakeForwardReply(absl::StatusOr<PeerReply> answer, SequencedCall* call) {
  if (!answer.ok()) return std::move(answer).status();
  call->reply = {std::move(std::get<ForwardReply>(*answer).reply)};
  return absl::OkStatus();
}

}  // namespace

bool MustWaitOut(const ClientRequest& request) {
  return UndoesLaterWrites(request.op, ReplacesAll(request), ConflictPolicy::kNone);
}

// A kCommand never waits at the sequencer, even with `wait` set: it is one attempt to run a blocking command, and is as
// short as any other write.
bool WaitsAtSequencer(const ClientRequest& request) { return request.wait && request.op != ClientOp::kCommand; }

Task<void> Forwarder::Forward(SequencedCall* call, Attempt attempt) {
  HENGE_CHECK(attempt.owner != core_.self && call->hops < 2);  // T6: a request is forwarded twice at most
  const ClientRequest& request = call->request;
  if (!core_.env.transport.IsConnected(attempt.owner)) {
    co_return Refuse(*call, absl::UnavailableError("no connection to " + core_.ring->state().NameOf(attempt.owner)));
  }
  ++core_.metrics.forwarded;
  const MonotonicTime sent = core_.env.clock.Now();
  const MonotonicTime latest = std::min(request.valid_until.value_or(call->deadline), call->deadline);
  // A client that tries other nodes by itself allows each attempt more time than the last. So the timeout below grows
  // with that client's time limit.
  const bool by_client = !request.patient && request.valid_until.has_value();
  const int growth = 1 << std::min(attempt.pass, kTimeoutDoublingsMax);
  const bool takes_notices = core_.ring->state().level >= kLevelOfLargeWork;
  const bool is_bulk = takes_notices && call->bytes >= kBulkItemBytes;
  const size_t bytes_ahead = is_bulk ? large_bytes_[attempt.owner] += call->bytes : 0;
  const bool is_large = call->bytes >= kLargeMessageBytes || bytes_ahead > kBulkBacklogBytes;
  const Duration transfer =
      is_large ? kTransferTimeOfKiB * static_cast<int64_t>(bytes_ahead >> 10) * growth : Duration{0};
  Duration timeout = std::max(PeerReach::kSilence * growth + transfer, by_client ? (latest - sent) / 2 : Duration{0});
  MonotonicTime valid_until = std::min(sent + timeout * kBeginQuarters / 4, latest);
  // A long job, such as a slow script, may take until the request's deadline. Only a broken connection shows that the
  // owner running it is gone.
  if (call->job.is_long) {
    timeout = call->deadline - sent;
    valid_until = std::min(sent + kLongJobBeginTime + transfer, latest);
  }
  const Duration wait = std::max(attempt.wait_until - sent, Duration{0});
  ForwardTerms terms = TermsOf(*call, valid_until, attempt.alone);
  const Answered answered;
  const uint64_t number = ++attempts_;
  if (WaitsAtSequencer(request)) {
    terms.budget = wait + kTimeToGrantMax;
    waits_.emplace(number, answered);
  }
  Send(call, attempt.owner, terms, std::min(sent + wait + timeout, call->deadline), answered);
  // If the client leaves, the owner is told to drop the job, but only for a Redis command. An SDK picks its own op ids,
  // and may send the same operation again through another node.
  const bool is_command = request.client != nullptr && request.ready_at != MonotonicTime();
  std::optional<TimerId> watching;
  if (takes_notices && is_command && (is_large || call->job.is_long)) WatchClient(call, attempt.owner, &watching);
  const absl::Status status = co_await answered;
  if (watching.has_value()) core_.env.executor.Cancel(*watching);
  if (WaitsAtSequencer(request)) waits_.erase(number);
  if (is_bulk) large_bytes_[attempt.owner] -= call->bytes;
  NoteEnd(*call, attempt, sent, status);
  if (MustWaitOut(request) && !status.ok() && !IsQueueFull(status))
    co_await SleepUntil(core_.env.executor, valid_until);
}

// The callbacks check is_awaited() first, because `call` may be gone once the attempt has stopped waiting.
void Forwarder::Send(SequencedCall* call, MemberId owner, const ForwardTerms& terms, MonotonicTime deadline,
                     Answered answered) {
  if (!IsJobOp(call->request.op)) {
    return core_.env.transport.Call(owner, ForwardOf(*call, terms), deadline,
                                    [call, answered](absl::StatusOr<PeerReply>&& reply) mutable {
                                      if (answered.is_awaited()) answered.Set(TakeForwardReply(std::move(reply), call));
                                    });
  }
  core_.lists.Add(
      {owner, ListKind::kJobs, call->key.partition, deadline, terms.valid_until, call->bytes},
      [&](ByteWriter* out) { WriteJobItem(*call, terms, out); },
      [call, answered = std::move(answered)](MemberId, const absl::StatusOr<std::string_view>& reply) mutable {
        if (answered.is_awaited()) answered.Set(reply.ok() ? ReadJobReply(*reply, &call->reply) : reply.status());
      });
}

void Forwarder::WatchClient(const SequencedCall* call, MemberId owner, std::optional<TimerId>* timer) {
  const MonotonicTime now = core_.env.clock.Now();
  if (!IsAbandoned(*call, now)) {
    *timer = core_.env.executor.RunAt(now + kClientPollInterval, [=, this] { WatchClient(call, owner, timer); });
    return;
  }
  timer->reset();
  const PartitionId partition = call->key.partition;
  VoteRequest notice{.key = PromiseKey(partition), .epoch = core_.ring->Epoch(partition)};
  notice.object = WithdrawnJobs::NoticeOf(call->write_id);
  core_.env.transport.Call(owner, std::move(notice), call->deadline, [](const absl::StatusOr<PeerReply>&) {});
}

void Forwarder::NoteEnd(SequencedCall& call, const Attempt& attempt, MonotonicTime sent, const absl::Status& answered) {
  const bool was_busy =
      (!answered.ok() || !call.reply.status.ok()) && core_.env.transport.BusyUntil(attempt.owner) > sent;
  // A full queue to an owner that is busy with a large transfer is no sign of a failure. So the client is told to retry
  // later, and no election is started.
  const bool is_unsent = was_busy && IsQueueFull(answered) && !call.in_doubt;
  if (is_unsent || (call.request.op == ClientOp::kQuery && absl::IsResourceExhausted(answered))) {
    Refuse(call, answered);
    call.reply.retry_after_ms = kFullQueueRetryAfterMs;
    return;
  }
  call.met_busy_owner =
      was_busy && (answered.ok() ? IsPassing(call.reply.status) : absl::IsResourceExhausted(answered));
  if (answered.ok()) {
    core_.reach.NoteAnswer(attempt.owner);
  } else {
    core_.reach.NoteLate(attempt.owner, sent, core_.env.clock.Now());
    const std::string name = core_.ring->state().NameOf(attempt.owner);
    Refuse(call, absl::UnavailableError(absl::StrCat(name, ": ", answered.message())));
  }
  if (IsMutation(call.request.op) && (!answered.ok() || call.reply.outcome == MutationOutcome::kUnknown)) {
    call.in_doubt = true;
    call.first_sent = call.first_sent.value_or(sent);
    call.maybe_alone = call.maybe_alone || attempt.alone;
  }
}

void Forwarder::EndWaits() {
  for (auto& [number, answered] : std::exchange(waits_, {})) {
    answered.Set(absl::CancelledError("this node is shutting down"));
  }
}

}  // namespace henge
