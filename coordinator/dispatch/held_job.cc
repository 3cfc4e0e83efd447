#include "coordinator/dispatch/held_job.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "coordinator/dispatch/job_sending.h"
#include "core/runtime/timer_await.h"
#include "redis/command_spec.h"
#include "sequencer/model/job_failures.h"

namespace henge {
namespace {

// A write that is resent after an outage must begin within this time of the last check that its client is still there.
// Later, the client may have given up and sent the command again. The time doubles with each attempt, so that a slow
// sequencer gets enough.
constexpr Duration kHeldJobBeginTime = std::chrono::milliseconds(300);

bool IsOverloadReply(const ClientReply& reply) { return !reply.status.ok() && reply.retry_after_ms > 0; }

bool IsPassingReply(const ClientReply& reply) { return IsPassing(reply.status) || IsOverloadReply(reply); }

bool AddsEachTime(const CommandWords& words) { return FindKeyCommand(words[0])->Has(CommandSpec::kAddsEachTime); }

// Returns true if the reply to a write with an unknown outcome may be delayed until the outcome is known. During such a
// delay many clients time out and send the command again. A command that adds something each time it runs would then
// add twice, so it reports its unknown outcome at once (T40).
bool MayAwaitOutcome(const CommandJob& job, const ClientReply& reply) {
  return WasNeverAlone(reply.status) && (job.transaction || std::ranges::none_of(job.commands, AddsEachTime));
}

enum class PartitionService : uint8_t { kNone, kAlone, kMajority };

Task<void> ProbePartition(DispatchCore* core, ClientRequest envelope, CommandJob job,
                          Completion<PartitionService> served) {
  const MonotonicTime deadline = core->env.clock.Now() + core->options.budget_default;
  const SequencedReply reply = co_await SendJob(core, &envelope, &job, deadline, Duration{0});
  if (IsPassingReply(reply)) {
    served.Set(PartitionService::kNone);
  } else {
    served.Set(reply.facts.answered < reply.facts.needed ? PartitionService::kAlone : PartitionService::kMajority);
  }
}

// Pings the job's partition in the background. The probe has no effect, so it may outlast the client.
Completion<PartitionService> BeginProbe(DispatchCore& core, const ClientRequest& envelope, const CommandJob& job) {
  Completion<PartitionService> served;
  ClientRequest query{.op = ClientOp::kQuery, .bucket = envelope.bucket, .key = envelope.key, .patient = true};
  const JobDatabase& database = job.databases.front();
  CommandJob ping{.databases = {{database.number, database.bucket, database.role}}, .commands = {{"ping"}}};
  core.jobs.Spawn(ProbePartition(&core, std::move(query), std::move(ping), served));
  return served;
}

// Waits until the job's partition answers. Returns false if the wait has to end first.
Task<bool> AwaitPartition(DispatchCall* call, const ClientRequest* envelope, const CommandJob* job) {
  DispatchCore& core = call->core();
  // If a blocking command may have run, the wait continues even after its client has left: an element that the command
  // has popped must be put back.
  const bool needs_client = !envelope->retry || !job->wait.has_value();
  const auto may_wait = [call, needs_client] { return call->MayWait() && (!needs_client || call->ClientWaits()); };
  while (may_wait()) {
    const Completion<PartitionService> probe = BeginProbe(core, *envelope, *job);
    do {
      co_await SleepUntil(core.env.executor, core.env.clock.Now() + kOutagePollInterval);
      if (!may_wait()) co_return false;
    } while (!probe.is_set());
    const PartitionService served = co_await probe;
    // Only a majority of the replicas can say whether the earlier attempt took effect, and this answer came without
    // one. The wait ends so that it doesn't hold up the client's next commands, unless this command blocks anyway.
    if (served == PartitionService::kAlone && envelope->retry && !job->wait.has_value()) co_return false;
    if (served != PartitionService::kNone) co_return true;
  }
  co_return false;
}

}  // namespace

void NameJob(DispatchCore& core, ClientRequest* envelope) {
  if (IsMutation(envelope->op)) envelope->op_id = {core.env.random.Next64(), core.env.random.Next64()};
}

Task<SequencedReply> HoldJob(DispatchCall* call, ClientRequest envelope, const CommandJob* job,
                             MonotonicTime first_sent, SequencedReply failure) {
  DispatchCore& core = call->core();
  SequencedReply reply = std::move(failure);
  // A job for a cache never waits through an outage: its client can fetch the data from the original source instead.
  const Bucket* const bucket = core.ring->state().FindBucket(envelope.bucket);
  const bool holds = bucket != nullptr && !bucket->cache.has_value();
  Duration begin_time = TakesLong(*job) ? core.options.budget_max / 2 : kHeldJobBeginTime;
  const Duration budget = TakesLong(*job) ? core.options.budget_max : core.options.budget_default;
  while (holds && IsPassingReply(reply)) {
    if (IsMutation(envelope.op) && reply.outcome != MutationOutcome::kNotApplied && !envelope.retry) {
      if (!MayAwaitOutcome(*job, reply)) break;
      envelope.retry = true;
      envelope.consistency.mode = QuorumMode::kStrict;
    }
    const bool answers = co_await AwaitPartition(call, &envelope, job);
    if (!answers) break;
    const MonotonicTime now = core.env.clock.Now();
    if (IsMutation(envelope.op)) envelope.valid_until = now + begin_time;
    if (envelope.retry) {
      envelope.retry_age = now + begin_time - first_sent;
    } else {
      NameJob(core, &envelope);
      first_sent = now;
    }
    reply = co_await SendJob(&core, &envelope, job, now + budget, Duration{0});
    begin_time = std::min(2 * begin_time, budget);
  }
  if (envelope.retry && !reply.status.ok()) reply.outcome = MutationOutcome::kUnknown;
  // An overloaded node and a full disk both report RESOURCE_EXHAUSTED. Only the overload is transient, so it becomes
  // UNAVAILABLE, for which the client gets TRYAGAIN.
  if (IsOverloadReply(reply) && call->for_redis_port()) reply.status = absl::UnavailableError(reply.status.message());
  co_return reply;
}

}  // namespace henge
