#include "coordinator/commands/blocking_run.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "commands/reply_writer.h"
#include "core/model/messages/blocking_words.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// Enough to wait in vain at each silent owner, and then for one that serves alone.
constexpr Duration kListenBudget = std::chrono::seconds(15);
// The place lapses by itself soon after.
constexpr Duration kLeaveBudget = std::chrono::seconds(1);

Task<void> SendJobInto(DispatchCore* core, ClientRequest envelope, CommandJob job, MonotonicTime deadline,
                       Completion<std::optional<ClientReply>> answer) {
  ClientReply reply = co_await SendJob(core, &envelope, &job, deadline, Duration{0});
  answer.Set(std::move(reply));
}

Duration TimeToWait(const BlockedCommand& command) {
  const bool ends = command.timeout_ms > 0 && command.timeout_ms < kEndlessWait / std::chrono::milliseconds(1);
  return ends ? std::chrono::milliseconds(command.timeout_ms) : kEndlessWait;
}

JobResult NotCalledYet() { return {.wait = WaitResult()}; }

}  // namespace

BlockingRun::BlockingRun(DispatchCall& call, const Bucket& bucket, RoutedJob routed, std::shared_ptr<ClientWait> wait)
    : call_(call),
      core_(call.core()),
      bucket_(bucket.name),
      routed_(std::move(routed)),
      wait_(wait == nullptr ? std::make_shared<ClientWait>() : std::move(wait)) {
  if (core_.wait_sender == 0) core_.wait_sender = core_.env.random.Next64();
  routed_.job.wait = JobWait{.sender = core_.wait_sender, .number = ++core_.last_wait};
  core_.waits.emplace(core_.last_wait, wait_);
  if (core_.draining) wait_->Stop(ClientWait::Reason::kDraining);
  wait_->OnStop(&core_.env.executor, [this] {
    if (listening_.has_value()) {
      std::exchange(listening_, std::nullopt)->Set(std::nullopt);
    } else {
      SendAside(WaitStep::kLeave);  // ends a claim that has come ahead of its turn
    }
  });
}

BlockingRun::~BlockingRun() {
  wait_->OnStop(nullptr, nullptr);
  core_.waits.erase(routed_.job.wait->number);
}

Task<std::string> BlockingRun::Run() {
  const MonotonicTime begun = core_.env.clock.Now();
  JobResult result = co_await Try(WaitStep::kFirst);
  std::string first_reply = std::move(result.replies.front());
  if (!result.wait.has_value()) co_return first_reply;
  BlockedCommand& blocked = result.wait->command;
  const MonotonicTime until = begun + TimeToWait(blocked);
  routed_.job.wait->ticket = result.wait->ticket;
  routed_.job.wait->keys = std::move(blocked.keys);
  if (!blocked.again.empty()) routed_.job.commands.front() = std::move(blocked.again);
  while (result.wait.has_value()) {
    if (std::optional<std::string> reply = ReplyIfStopped(first_reply); reply.has_value()) {
      SendAside(WaitStep::kLeave);
      co_return *std::move(reply);
    }
    Task<JobResult> step = result.wait->called              ? Try(WaitStep::kClaim)
                           : core_.env.clock.Now() >= until ? Try(WaitStep::kLast)
                                                            : Listen(std::min(until, call_.ends_at()));
    result = co_await step;
  }
  if (!call_.reply().status.ok()) SendAside(WaitStep::kLeave);
  co_return std::move(result.replies.front());
}

std::optional<std::string> BlockingRun::ReplyIfStopped(const std::string& timed_out) {
  switch (wait_->reason()) {
    case ClientWait::Reason::kNone:
      break;
    case ClientWait::Reason::kGone:
      return call_.Fail(absl::CancelledError("the client has stopped waiting"));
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

Task<JobResult> BlockingRun::Try(WaitStep step) {
  call_.RenewDeadline();
  const ClientRequest envelope = Prepare(step);
  const CommandJob job = routed_.job;  // a leave may be prepared meanwhile
  const ClientReply reply = co_await SendJob(&core_, &envelope, &job, call_.deadline(), call_.TakeWaited());
  co_return ResultOf(reply, routed_.writes && reply.outcome != MutationOutcome::kNotApplied);
}

Task<JobResult> BlockingRun::Listen(MonotonicTime until) {
  wait_->NoteWaiting();
  const Answer answer = listening_.emplace(SendAside(WaitStep::kListen));
  const CompleteAt<std::optional<ClientReply>> over(core_.env.executor, answer, until, std::nullopt);
  const std::optional<ClientReply> reply = co_await answer;
  listening_.reset();
  co_return reply.has_value() ? ResultOf(*reply, /*may_have_written=*/false) : NotCalledYet();
}

JobResult BlockingRun::ResultOf(const ClientReply& reply, bool may_have_written) {
  absl::StatusOr<JobResult> result = reply.status.ok() ? ResultOfJob(routed_.job, reply) : reply.status;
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
          .bucket = bucket_,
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
