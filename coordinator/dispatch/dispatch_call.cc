#include "coordinator/dispatch/dispatch_call.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/text.h"
#include "core/model/messages/blocking_words.h"
#include "core/model/ring/databases.h"
#include "core/runtime/client_wait.h"
#include "core/runtime/timer_await.h"
#include "redis/reply_writer.h"
#include "sequencer/model/job_failures.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace {

constexpr Duration kSuccessorPollInterval = std::chrono::milliseconds(5);

constexpr char kNoEffectError[] = "ERR the command had no effect: ";
constexpr char kInDoubtError[] = "ERR the outcome is unknown, the command may have taken effect: ";
constexpr char kInPartError[] = "ERR the outcome is unknown, the command may have taken effect for some keys: ";

}  // namespace

MonotonicTime CommandDeadline(const DispatchCore& core, Duration budget, Duration waited) {
  if (budget == Duration{0}) return core.env.clock.Now() + core.options.budget_default;
  return core.env.clock.Now() + std::clamp(budget, Duration{0}, core.options.budget_max) - waited;
}

absl::Status DrainingError() { return absl::UnavailableError("this node is shutting down: ask another one"); }

absl::Status TabletSplitError() { return absl::UnavailableError("a tablet of the bucket has split meanwhile"); }

Task<absl::Status> AwaitEndOfPause(DispatchCore* core, const CommandJob* job, std::function<bool()> may_wait) {
  const auto is_paused = [core](const JobDatabase& database) { return IsPaused(core->ring->state(), database.bucket); };
  while (may_wait() && !core->draining) {
    co_await SleepUntil(core->env.executor, core->env.clock.Now() + kSuccessorPollInterval);
    if (std::ranges::none_of(job->databases, is_paused)) co_return absl::OkStatus();
  }
  co_return absl::UnavailableError("the bucket is paused for its flush, conversion or split: try again in a moment");
}

std::string ReplyTooLarge(const char* advice) {
  return ErrorReply(absl::StrCat("ERR the reply would have more than ", kJoinedReplyBytesMax, " bytes: ", advice));
}

DispatchCall::DispatchCall(DispatchCore& core, const CommandRights& rights, const CommandRequest& request,
                           Duration waited)
    : core_(core),
      rights_(rights),
      protocol_(request.protocol),
      no_touch_(request.no_touch && core.ring->state().level >= kLevelOfSharedClients),
      watch_use_(core.ring->state().level >= kLevelOfWatchUses ? request.watch_use : WatchUse::kVersion),
      one_deadline_(request.budget != Duration{0}),
      ends_at_(core.env.clock.Now() + (one_deadline_ ? std::min(request.budget, kEndlessWait) - waited : kEndlessWait)),
      waited_(waited),
      deadline_(CommandDeadline(core, request.budget, waited)),
      wait_(request.wait),
      slots_(request.slots),
      step_began_(core.env.clock.Now()),
      client_(request.client) {}

void DispatchCall::NoteProgress(bool exclusive) {
  reply_.exclusive = reply_.exclusive && exclusive;
  const MonotonicTime now = core_.env.clock.Now();
  if (client_ == nullptr || !client_->HasLeft(now - ready_at_)) ready_at_ = now;
  if (!one_deadline_ && !core_.draining) RenewDeadline();
}

void DispatchCall::RenewDeadline() {
  one_deadline_ = false;
  step_began_ = core_.env.clock.Now();
  deadline_ = std::min(step_began_ + core_.options.budget_default, ends_at_);
}

void DispatchCall::AllowLongJob() {
  if (!one_deadline_) deadline_ = std::min(core_.env.clock.Now() + core_.options.budget_max, ends_at_);
}

Task<absl::Status> DispatchCall::AwaitSuccessor(const CommandJob* job) {
  const auto may_wait = [this, job] {
    // A client that has only closed its sending side may still read the reply. Its non-blocking command therefore waits
    // through a short pause of the bucket.
    const bool is_there = job->wait.has_value() || client_ == nullptr ? ClientWaits() : !IsAbandoned();
    return is_there && (MayWait() || core_.env.clock.Now() < deadline_);
  };
  Task<absl::Status> waiting = AwaitEndOfPause(&core_, job, may_wait);
  absl::Status status = co_await waiting;
  if (status.ok() && MayWait()) deadline_ = core_.env.clock.Now() + core_.options.budget_default;
  co_return status;
}

bool DispatchCall::for_redis_port() const { return wait_ != nullptr && wait_->connection().has_value(); }

bool DispatchCall::MayWait() const {
  return for_redis_port() && !core_.draining && core_.env.clock.Now() < step_began_ + wait_->connection()->outage_wait;
}

bool DispatchCall::ClientWaits() const {
  return wait_ == nullptr || (wait_->reason() == ClientWait::Reason::kNone && !wait_->IsGone());
}

Task<bool> DispatchCall::PauseToRepeat(absl::Status why) {
  if (!IsPassing(why) || !MayWait() || !ClientWaits()) co_return false;
  co_await SleepUntil(core_.env.executor, core_.env.clock.Now() + kOutagePollInterval);
  if (core_.draining) co_return false;
  deadline_ = core_.env.clock.Now() + core_.options.budget_default;
  co_return true;
}

std::string DispatchCall::Fail(const absl::Status& why, bool in_doubt) {
  reply_.status.Update(why);
  reply_.in_doubt = reply_.in_doubt || in_doubt;
  if (in_doubt) return ErrorReply(absl::StrCat(kInDoubtError, why.message()));
  if (absl::IsPermissionDenied(why)) return ErrorReply(absl::StrCat("NOPERM ", why.message()));
  if (IsPassing(why) && for_redis_port()) return ErrorReply(absl::StrCat(kTryAgainError, why.message()));
  return ErrorReply(absl::StrCat(kNoEffectError, why.message()));
}

std::string DispatchCall::FailInPart(std::string_view error) {
  absl::string_view why = absl::StripSuffix(absl::StripPrefix(AbslText(error), "-"), "\r\n");
  for (const char* verdict : {kNoEffectError, kTryAgainError, kInDoubtError, kInPartError, "ERR "}) {
    absl::ConsumePrefix(&why, verdict);
  }
  reply_.status.Update(absl::AbortedError(why));
  reply_.in_doubt = true;
  return ErrorReply(absl::StrCat(kInPartError, why));
}

JobDatabase DispatchCall::DatabaseOf(const Bucket& bucket) const {
  return {bucket.redis_db.value_or(-1), bucket.id, rights_.RoleIn(bucket.name), bucket.key_events};
}

CommandJob DispatchCall::JobIn(const Bucket& bucket) const {
  return {.databases = {DatabaseOf(bucket)}, .protocol = protocol_, .no_touch = no_touch_, .watch_use = watch_use_};
}

Task<absl::Status> DispatchCall::OpenDatabase(int number) {
  bool repeats = false;
  while (FindDatabase(core_.ring->state(), number) == nullptr) {
    const absl::Status too_late = absl::UnavailableError(absl::StrCat(
        "database ", number, " is new, and was not created in time: that needs a majority of the members"));
    if (core_.env.clock.Now() >= deadline_) co_return too_late;
    Completion<absl::Status> created;
    const CompleteAt late(core_.env.executor, created, deadline_, too_late);
    core_.cluster.CreateDatabase(number, [created](absl::Status status) mutable { created.Set(std::move(status)); });
    absl::Status status = co_await created;
    if (status.ok()) {
      NoteProgress(/*exclusive=*/true);
      continue;
    }
    repeats = co_await PauseToRepeat(status);
    if (!repeats) co_return status;
  }
  if (repeats && !ClientWaits()) co_return absl::UnavailableError("the client has stopped waiting");
  co_return absl::OkStatus();
}

}  // namespace henge
