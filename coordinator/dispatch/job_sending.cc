#include "coordinator/dispatch/job_sending.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "coordinator/pacing/patience.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr std::chrono::milliseconds kClientDelayMax(2000);
constexpr std::chrono::milliseconds kRepeatMarginMax(500);

// Wraps `done` so that it runs only after the delay that the reply to a successful write asks for. Such delays slow
// clients down, so that the copying of a bucket (T61) or the garbage collection of tombstones can catch up. The
// dispatcher waits instead of the sequencer, because other nodes would mistake a waiting sequencer for an unresponsive
// one.
JobDone AfterClientDelay(DispatchCore* core, SequencedCallPtr call, MonotonicTime deadline, JobDone done) {
  return [core, call = std::move(call), deadline, done = std::move(done)](SequencedCall& ended) mutable {
    if (!ended.reply.status.ok() || ended.reply.retry_after_ms == 0) return done(ended);
    const std::chrono::milliseconds asked(std::exchange(ended.reply.retry_after_ms, 0));
    const MonotonicTime now = core->env.clock.Now();
    const Duration delay = std::min<Duration>(std::min(asked, kClientDelayMax), (deadline - now) / 2);
    core->env.executor.RunAt(now + delay, [call, done = std::move(done)]() mutable { done(*call); });
  };
}

bool KnowsBucketsOf(const CommandJob& job, const ClusterState& state) {
  return std::ranges::all_of(job.databases, [&state](const JobDatabase& database) {
    return database.bucket == BucketId() || state.FindBucket(database.bucket) != nullptr;
  });
}

// Sends a copy of `job`, in a copy of the request `envelope`. `since` is the time since the job was first sent.
Completion<SequencedReply> SendCopy(DispatchCore& core, const ClientRequest& envelope, const CommandJob& job,
                                    Duration since, MonotonicTime deadline, Duration waited) {
  auto call = std::make_shared<SequencedCall>();
  call->request = envelope;
  call->job = job;
  if (envelope.retry_age != Duration{0}) call->request.retry_age += since;
  Completion<SequencedReply> answered;
  SendCall(core, std::move(call), deadline, waited,
           [answered](SequencedCall& ended) mutable { answered.Set(std::move(ended.reply)); });
  return answered;
}

}  // namespace

void SendCall(DispatchCore& core, SequencedCallPtr call, MonotonicTime deadline, Duration waited, JobDone done) {
  const MonotonicTime now = core.env.clock.Now();
  if (now >= deadline) {
    call->reply.status = absl::DeadlineExceededError("the time ran out before its turn");
    call->reply.outcome = MutationOutcome::kNotApplied;
    return done(*call);
  }
  call->request.budget = deadline - now + waited;  // The coordinator subtracts `waited` again.
  if (IsMutation(call->request.op)) done = AfterClientDelay(&core, call, deadline, std::move(done));
  core.cluster.SendJob(std::move(call), now - waited, std::move(done));
}

Task<SequencedReply> RepeatWhileRefused(DispatchCore* core, const ClientRequest* envelope, const CommandJob* job,
                                        MonotonicTime sent, MonotonicTime deadline, SequencedReply reply) {
  Clock& clock = core->env.clock;
  for (int repeats = 0; !reply.status.ok() && !core->draining; ++repeats) {
    const bool did_nothing = reply.outcome == MutationOutcome::kNotApplied || envelope->op == ClientOp::kQuery;
    const bool behind = absl::IsNotFound(reply.status) && KnowsBucketsOf(*job, core->ring->state());
    if (!did_nothing || !(behind || (envelope->patient && reply.retry_after_ms > 0))) break;
    const Duration asked = std::chrono::milliseconds(std::clamp<int64_t>(reply.retry_after_ms, 0, INT32_MAX));
    const MonotonicTime again =
        clock.Now() + std::max(asked, PauseBeforeRepeat(/*refused=*/true, repeats, Duration{0}));
    // A retry that has no time for its reply would turn a clean refusal into an unknown outcome.
    const Duration margin = std::min<Duration>(kRepeatMarginMax, (deadline - sent) / 8);
    co_await SleepUntil(core->env.executor, again + margin < deadline ? again : deadline);
    if (clock.Now() >= deadline) break;
    const Completion<SequencedReply> answered =
        SendCopy(*core, *envelope, *job, clock.Now() - sent, deadline, Duration{0});
    reply = co_await answered;
  }
  co_return reply;
}

Task<SequencedReply> SendJob(DispatchCore* core, const ClientRequest* envelope, const CommandJob* job,
                             MonotonicTime deadline, Duration waited) {
  const MonotonicTime sent = core->env.clock.Now();
  const Completion<SequencedReply> answered = SendCopy(*core, *envelope, *job, Duration{0}, deadline, waited);
  SequencedReply reply = co_await answered;
  if (!reply.status.ok()) reply = co_await RepeatWhileRefused(core, envelope, job, sent, deadline, std::move(reply));
  co_return reply;
}

size_t RepliesOwed(const CommandJob& job) { return job.transaction ? 1 : job.commands.size(); }

absl::StatusOr<JobResult> ResultOfJob(const CommandJob& job, SequencedReply* reply) {
  if (!reply->status.ok()) return reply->status;
  if (reply->result.replies.size() > RepliesOwed(job)) {
    return absl::DataLossError("the sequencer has sent too many replies");
  }
  return std::move(reply->result);
}

}  // namespace henge
