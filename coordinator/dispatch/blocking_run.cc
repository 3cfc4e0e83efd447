#include "coordinator/dispatch/blocking_run.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "coordinator/dispatch/command_routes.h"
#include "coordinator/dispatch/give_back.h"
#include "coordinator/dispatch/held_job.h"
#include "coordinator/dispatch/job_sending.h"
#include "core/base/check.h"
#include "core/model/messages/blocking_words.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/slot.h"
#include "core/runtime/timer_await.h"
#include "redis/reply_writer.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace {

// Timeout of the step WaitStep::kListen. It is long enough to try each unresponsive replica in vain, and then to wait
// for a replica that serves without a majority.
constexpr Duration kListenBudget = std::chrono::seconds(15);
// Timeout of the step WaitStep::kLeave, which takes the command out of the queue of waiters. It can be short, because
// the command's place in that queue soon expires by itself.
constexpr Duration kLeaveBudget = std::chrono::seconds(1);
// A client that has closed its sending side, as netcat does, may be gone or may still be reading. It gets the reply if
// the command takes less than this time.
constexpr Duration kPromptReplyTime = std::chrono::seconds(1);
constexpr Duration kGiveBackBudget = std::chrono::seconds(60);

Task<void> SendJobInto(DispatchCore* core, ClientRequest envelope, CommandJob job, MonotonicTime deadline,
                       Completion<std::optional<SequencedReply>> answer) {
  SequencedReply reply = co_await SendJob(core, &envelope, &job, deadline, Duration{0});
  answer.Set(std::move(reply));
}

Duration TimeToWait(const BlockedCommand& command) {
  const bool ends = command.timeout_ms > 0 && command.timeout_ms < kEndlessWait / std::chrono::milliseconds(1);
  return ends ? std::chrono::milliseconds(command.timeout_ms) : kEndlessWait;
}

JobResult NotCalledYet() { return {.wait = WaitResult()}; }

bool Needs(const SequencedReply& reply, JobResult::Need need) { return reply.status.ok() && reply.result.need == need; }

absl::Status ClientGoneError() { return absl::CancelledError("the client has stopped waiting"); }

// Redirects the job to its key's new place after a conversion or a split. Returns false if the bucket was flushed or
// dropped instead.
bool FollowKey(const ClusterState& state, Bucket* former, ClientRequest* envelope, CommandJob* job) {
  const Bucket* const bucket = state.FindBucket(envelope->bucket);
  if (bucket == nullptr || bucket->lasting_id() != former->lasting_id()) return false;
  if (bucket->id != former->id && !bucket->IsConvertedSince(*former)) return false;
  *former = *bucket;
  std::vector<std::string_view> keys;
  AppendKeys(*FindKeyCommand(job->commands[0][0]), job->commands[0], &keys);
  envelope->key = RouteOf(*bucket, keys.front());
  job->databases[0].bucket = bucket->id;
  return true;
}

// Puts back the elements that a blocking command has taken. `job` and `envelope` belong to that command, and `reply` is
// the reply that its client has missed.
Task<void> GiveBackElements(DispatchCore* core, Bucket bucket, ClientRequest envelope, CommandJob job,
                            std::string reply) {
  job.commands = CommandsToGiveBack(job.commands.front(), reply);
  if (job.commands.empty()) co_return;
  job.wait.reset();
  job.transaction = true;
  const MonotonicTime deadline = core->env.clock.Now() + kGiveBackBudget;
  const auto may_wait = [core, deadline] { return core->env.clock.Now() < deadline; };
  SequencedReply answer;
  do {
    const ClusterState& state = core->ring->state();
    if (state.IsDropped(job.databases[0].bucket, PartitionOf(envelope.key)) &&
        !FollowKey(state, &bucket, &envelope, &job))
      co_return;
    RenewNumber(state, &job.databases.front());
    answer = co_await SendJob(core, &envelope, &job, deadline, Duration{0});
    if (!Needs(answer, JobResult::Need::kSuccessor)) break;
    Task<absl::Status> waiting = AwaitEndOfPause(core, &job, may_wait);
    answer.status = co_await waiting;
  } while (answer.status.ok());
  if (answer.status.ok()) co_return;
  core->env.tracer.Event(Severity::kInfo, "GiveBackFailed", {{"why", std::string(answer.status.message())}});
}

}  // namespace

BlockingRun::BlockingRun(DispatchCall& call, const Bucket& bucket, RoutedJob routed, std::shared_ptr<ClientWait> wait)
    : call_(call),
      core_(call.core()),
      bucket_(bucket),
      routed_(std::move(routed)),
      wait_(wait == nullptr ? std::make_shared<ClientWait>() : std::move(wait)) {
  HENGE_CHECK(routed_.job.commands.size() == 1);
  if (core_.wait_sender == 0) core_.wait_sender = core_.env.random.Next64();
  routed_.job.wait = JobWait{.sender = core_.wait_sender, .number = ++core_.last_wait};
  core_.waits.emplace(core_.last_wait, wait_);
  if (core_.draining) wait_->Stop(ClientWait::Reason::kDraining);
  wait_->OnStop(&core_.env.executor, [this] {
    if (listening_.has_value()) {
      std::exchange(listening_, std::nullopt)->Set(std::nullopt);
    } else {
      // A kClaim step may be waiting at the sequencer for earlier waiters to go first. Leaving the queue ends that
      // step.
      SendAside(WaitStep::kLeave);
    }
  });
}

BlockingRun::~BlockingRun() {
  wait_->OnStop(nullptr, nullptr);
  core_.waits.erase(routed_.job.wait->number);
}

Task<std::optional<std::string>> BlockingRun::Run(BlockedState* state) {
  JobResult result = NotCalledYet();
  if (!state->place.has_value()) {
    result = co_await Try(WaitStep::kFirst);
    if (result.replies.empty()) co_return std::nullopt;
    if (!result.wait.has_value()) {
      const bool at_once = core_.env.clock.Now() < state->begun + kPromptReplyTime;
      co_return co_await Deliver(std::move(result.replies.front()), at_once);
    }
    state->timed_out = std::move(result.replies.front());
    state->place = result.wait;
  }
  const BlockedCommand& blocked = state->place->command;
  const MonotonicTime until = state->begun + TimeToWait(blocked);
  routed_.job.wait->ticket = state->place->ticket;
  routed_.job.wait->keys = blocked.keys;
  if (!blocked.again.empty()) routed_.job.commands.front() = blocked.again;
  while (result.wait.has_value()) {
    if (wait_->IsGone()) wait_->Stop(ClientWait::Reason::kGone);
    if (std::optional<std::string> reply = ReplyIfStopped(state->timed_out); reply.has_value()) {
      SendAside(WaitStep::kLeave);
      co_return *std::move(reply);
    }
    if (IsDisplaced()) co_return std::nullopt;
    Task<JobResult> step = result.wait->called              ? Try(WaitStep::kClaim)
                           : core_.env.clock.Now() >= until ? Try(WaitStep::kLast)
                                                            : Listen(std::min(until, call_.ends_at()));
    result = co_await step;
  }
  if (!call_.reply().status.ok()) SendAside(WaitStep::kLeave);
  co_return co_await Deliver(std::move(result.replies.front()), /*at_once=*/false);
}

Task<std::string> BlockingRun::Deliver(std::string reply, bool at_once) {
  if (!routed_.writes || reply.starts_with('-')) co_return reply;
  ClientRequest envelope = Prepare(WaitStep::kLast);
  const bool may_still_read = at_once && call_.for_redis_port();
  if (!may_still_read && wait_->IsGone()) {
    Task<void> giving = GiveBackElements(&core_, bucket_, std::move(envelope), routed_.job, std::move(reply));
    co_await giving;
    co_return call_.Fail(ClientGoneError());
  }
  wait_->OnReplyLost(&core_.env.executor,
                     [core = &core_, bucket = bucket_, envelope = std::move(envelope), job = routed_.job, reply] {
                       core->jobs.Spawn(GiveBackElements(core, bucket, envelope, job, reply));
                     });
  co_return reply;
}

std::optional<std::string> BlockingRun::ReplyIfStopped(const std::string& timed_out) {
  switch (wait_->reason()) {
    case ClientWait::Reason::kNone:
      break;
    case ClientWait::Reason::kGone:
      return call_.Fail(ClientGoneError());
    case ClientWait::Reason::kTimeout:
      return timed_out;
    case ClientWait::Reason::kError:
      return ErrorReply("UNBLOCKED client unblocked via CLIENT UNBLOCK");
    case ClientWait::Reason::kDenied:
      return call_.Fail(absl::PermissionDeniedError("the client has lost its rights while it waited"));
    case ClientWait::Reason::kDraining:
      return call_.Fail(DrainingError());
  }
  if (core_.env.clock.Now() < call_.ends_at()) return std::nullopt;
  return call_.Fail(absl::DeadlineExceededError("the call's time ran out while the command waited"));
}

bool BlockingRun::IsDisplaced() const {
  const JobDatabase& database = routed_.job.databases.front();
  const Bucket* const same = core_.ring->state().FindBucket(database.bucket);
  if (same != nullptr && same->tablets.IsFormer(PartitionOf(routed_.route))) return true;
  const Bucket* const present = FindDatabase(core_.ring->state(), database.number);
  return (present != nullptr && present->id != database.bucket) || IsRenumbered(core_.ring->state(), database) ||
         HasGivenWay(core_.ring->state(), database.bucket, bucket_.name);
}

Task<JobResult> BlockingRun::Try(WaitStep step) {
  call_.RenewDeadline();
  ClientRequest envelope = Prepare(step);
  if (step == WaitStep::kFirst) call_.NameClient(&envelope);
  CommandJob job = routed_.job;  // A copy, because sending kLeave meanwhile would change the step in `routed_.job`.
  SequencedReply reply;
  do {
    NameJob(core_, &envelope);
    if (job.is_long) call_.AllowLongJob();
    const MonotonicTime sent = core_.env.clock.Now();
    reply = co_await SendJob(&core_, &envelope, &job, call_.deadline(), call_.TakeWaited());
    if (!reply.status.ok()) reply = co_await HoldJob(&call_, envelope, &job, sent, std::move(reply));
  } while (Needs(reply, JobResult::Need::kLongJob) && !std::exchange(job.is_long, true));
  if (Needs(reply, JobResult::Need::kSuccessor)) co_return co_await AwaitSuccessor();
  const bool may_have_written = routed_.writes && reply.outcome != MutationOutcome::kNotApplied;
  // If the wait was stopped, Run() replies with the reason for the stop rather than with this failure.
  const bool stopped = IsDisplaced() || (step != WaitStep::kFirst && wait_->reason() != ClientWait::Reason::kNone);
  if (stopped && !reply.status.ok() && !may_have_written) co_return NotCalledYet();
  co_return ResultOf(std::move(reply), may_have_written);
}

Task<JobResult> BlockingRun::Listen(MonotonicTime until) {
  wait_->NoteWaiting();
  const Answer answer = listening_.emplace(SendAside(WaitStep::kListen));
  const CompleteAt<std::optional<SequencedReply>> over(core_.env.executor, answer, until, std::nullopt);
  std::optional<SequencedReply> reply = co_await answer;
  listening_.reset();
  if (!reply.has_value() || IsDisplaced()) co_return NotCalledYet();
  if (reply->status.ok()) call_.RenewDeadline();
  if (Needs(*reply, JobResult::Need::kSuccessor)) co_return co_await AwaitSuccessor();
  const bool repeats = co_await call_.PauseToRepeat(reply->status);
  co_return repeats ? NotCalledYet() : ResultOf(*std::move(reply), /*may_have_written=*/false);
}

Task<JobResult> BlockingRun::AwaitSuccessor() {
  const bool has_place = !routed_.job.wait->keys.empty();
  const absl::Status status = co_await call_.AwaitSuccessor(&routed_.job);
  if (status.ok() || (has_place && !call_.ClientWaits())) co_return NotCalledYet();
  JobResult failed;
  failed.replies.push_back(call_.Fail(status));
  co_return failed;
}

JobResult BlockingRun::ResultOf(SequencedReply reply, bool may_have_written) {
  absl::StatusOr<JobResult> result = ResultOfJob(routed_.job, &reply);
  if (result.ok() && result->replies.empty()) result = absl::DataLossError("the sequencer has sent no reply");
  if (!result.ok()) return {.replies = {call_.Fail(result.status(), may_have_written)}};
  if (!result->wait.has_value()) call_.NoteProgress(result->exclusive);
  return *std::move(result);
}

ClientRequest BlockingRun::Prepare(WaitStep step) {
  routed_.job.wait->step = step;
  JobDatabase& database = routed_.job.databases.front();
  const Bucket* const bucket = core_.ring->state().FindBucket(database.bucket);
  if (bucket != nullptr) database.key_events = bucket->key_events;
  const bool writes = routed_.writes && step != WaitStep::kListen && step != WaitStep::kLeave;
  return {.op = writes ? ClientOp::kCommand : ClientOp::kQuery,
          .bucket = bucket_.name,
          .key = routed_.route,
          .patient = true,
          .wait = step != WaitStep::kFirst && step != WaitStep::kLast};
}

BlockingRun::Answer BlockingRun::SendAside(WaitStep step) {
  Answer answer;
  ClientRequest envelope = Prepare(step);
  const MonotonicTime deadline = core_.env.clock.Now() + (step == WaitStep::kLeave ? kLeaveBudget : kListenBudget);
  core_.jobs.Spawn(SendJobInto(&core_, std::move(envelope), routed_.job, deadline, answer));
  return answer;
}

}  // namespace henge
