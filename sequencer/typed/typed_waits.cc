// The part of the TypedSequencer that connects jobs with the queues of blocked commands
// (docs/internals/design/0071-blocking-commands.md).
#include <algorithm>
#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"
#include "redis/command_spec.h"
#include "redis/reply_writer.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {
namespace {

constexpr Duration kWaitersTermCheckPause = std::chrono::milliseconds(500);

std::string TooManyWaiters() {
  return absl::StrCat("ERR too many blocked clients: a shard holds ", kWaitersMax, " waiting commands, of ",
                      kWaiterBytesMax >> 20, " MiB together");
}

JobResult GoesOnWaiting(bool called) { return {.replies = {""}, .wait = WaitResult{.called = called}}; }

}  // namespace

void TypedSequencer::OnWrite(const RecordKey& key, const Object& record) {
  tenures_.OnWrite(key, record);
  WakeWaitersOf(key);
}

void TypedSequencer::OnArrival(const RecordKey& key, const Object& record) {
  tenures_.OnArrival(key, record);
  WakeWaitersOf(key);
}

void TypedSequencer::WakeWaitersOf(const RecordKey& record) {
  if (lines_.size() == 0) return;
  if (const std::optional<PageName> name = ParsePageKey(record); name.has_value()) lines_.OnChange(name->head, {});
}

void TypedSequencer::CheckWaiters(bool bucket_has_gone) {
  for (const PartitionId partition : awaited_) {
    if (bucket_has_gone || core_.draining || tenures_.Of(partition) == nullptr) lines_.Dismiss(partition);
  }
}

// Asks a majority regularly whether this node is still the sequencer, while the partition has blocked commands. A
// waiting command causes no request to the replicas, so it could otherwise keep waiting at a sequencer that was
// replaced.
Task<void> TypedSequencer::ConfirmWhileAwaited(PartitionId partition) {
  while (lines_.HasWaiters(partition)) {
    co_await SleepUntil(core_.env.executor, core_.env.clock.Now() + kWaitersTermCheckPause);
    const KeyLoaderPtr loader = core_.draining ? nullptr : tenures_.Of(partition);
    bool serves = loader != nullptr;
    if (serves && !loader->tenure().alone()) {
      const StatusCompletion confirmed = loader->tenure().Confirm();
      const absl::Status status = co_await confirmed;
      serves = status.ok();
    }
    if (!serves) lines_.Dismiss(partition);
  }
  awaited_.erase(partition);
}

bool TypedSequencer::MightEnd(PartitionId partition, const CommandJob& job) {
  const KeyLoaderPtr loader = tenures_.Of(partition);
  if (loader == nullptr || core_.ring->state().FindBucket(job.databases[0].bucket) == nullptr) return false;
  if (loader->tenure().alone() && core_.voter.caches().Of(job.databases[0].bucket) != nullptr) return false;
  if (loader->tenure().is_reserved()) return true;
  ++core_.metrics.probes;
  JobKeyspace keys(loader->tenure(), job, core_.env.clock.WallNow().time_since_epoch().count(), /*seed=*/0);
  std::string reply;
  std::optional<BlockedCommand> blocked;
  keys.BeginCommand();
  core_.runner.Run(job.commands[0], keys, job.protocol, &reply, &blocked, /*has_waited=*/true);
  keys.UndoAll();
  return !blocked.has_value() || keys.aborted() || keys.lacks_keys();
}

bool TypedSequencer::EnterLines(const Job& job, const CommandJob& commands) {
  const RecordKey& route = job.call->key;
  if (!lines_.Enter(job.waiter(), commands, *core_.ring->state().FindBucket(route.bucket))) return false;
  if (awaited_.insert(route.partition).second) tasks_.Spawn(ConfirmWhileAwaited(route.partition));
  return true;
}

Task<absl::Status> TypedSequencer::StandInLine(Job* job, MonotonicTime listen_until) {
  if (job->Is(WaitStep::kLast) || job->Is(WaitStep::kLeave)) lines_.Leave(job->waiter());
  if (job->Is(WaitStep::kLeave)) job->EndAtOnce(GoesOnWaiting(/*called=*/false));
  FindRunOfTenure(job);
  const bool listens = job->Is(WaitStep::kListen);
  if (job->stage != Stage::kNew || (!listens && !job->Is(WaitStep::kClaim))) co_return absl::OkStatus();
  if (NeedsSuccessor(*job)) {
    job->EndAtOnce({.need = JobResult::Need::kSuccessor});
    co_return absl::OkStatus();
  }
  if (absl::Status may = CheckMayRun(*job); !may.ok()) co_return may;
  if (!EnterLines(*job, job->commands())) {
    EndWithoutEffect(job, {.replies = {ErrorReply(TooManyWaiters())}});
    co_return absl::OkStatus();
  }
  if (!listens) job->claim = std::make_shared<bool>();
  const StatusCompletion call = lines_.AwaitCall(job->waiter(), job->claim);
  lines_.Pump();
  const absl::Status called =
      co_await AwaitUntil(call, listens ? listen_until : job->PauseUntil(core_.env.clock.Now(), kEarlyClaimTime));
  if (listens) job->EndAtOnce(GoesOnWaiting(called.ok()));
  co_return absl::OkStatus();
}

Task<absl::Status> TypedSequencer::AwaitUntil(StatusCompletion completion, MonotonicTime until) {
  const CompleteAt<absl::Status> over(core_.env.executor, completion, until, absl::CancelledError());
  co_return co_await completion;
}

void TypedSequencer::EndWithoutEffect(Job* job, JobResult result) {
  job->EndAtOnce(std::move(result));
  NoteIdleRun(*job);
}

bool TypedSequencer::EndsWithoutTurn(Job* job) {
  if (!job->Is(WaitStep::kClaim) || lines_.HasTurn(job->waiter())) return false;
  EndWithoutEffect(job, GoesOnWaiting(/*called=*/false));
  return true;
}

JobResult TypedSequencer::RunBlocking(const Job& job, CommandRunner& runner, JobKeyspace& keys) {
  const CommandJob& commands = job.commands();
  std::string reply;
  std::optional<BlockedCommand> blocked;
  keys.BeginCommand();
  runner.Run(commands.commands[0], keys, commands.protocol, &reply, &blocked, !job.Is(WaitStep::kFirst));
  JobResult result;
  if (job.Is(WaitStep::kFirst) && !keys.lacks_keys()) NoteIfCrossed(commands, 0, keys);
  keys.EndCommand(std::move(reply), &result);
  if (!blocked.has_value() || keys.aborted() || job.Is(WaitStep::kLast)) return result;
  result.wait = WaitResult();
  if (job.Is(WaitStep::kFirst)) result.wait = WaitResult{.ticket = lines_.NewTicket(), .command = *std::move(blocked)};
  return result;
}

void TypedSequencer::TakePlace(const Job& job, JobKeyspace& keys, JobResult* result) {
  HENGE_CHECK(job.commands().wait.has_value() && result->wait.has_value());
  CommandJob waiting = job.commands();
  const BlockedCommand& blocked = result->wait->command;
  waiting.wait->ticket = result->wait->ticket;
  waiting.wait->keys = blocked.keys;
  if (!blocked.again.empty()) waiting.commands[0] = blocked.again;
  if (EnterLines(job, waiting)) return;
  keys.UndoAll();
  keys.TakeMessages();
  *result = {.replies = {ErrorReply(TooManyWaiters())}};
}

bool TypedSequencer::GivesWay(Job* job, const JobKeyspace& keys) {
  if (lines_.size() == 0) return false;
  const MonotonicTime now = core_.env.clock.Now();
  if (now >= job->gives_way_until) return false;
  for (const JobKeyspace::Use& use : keys.used()) {
    job->awaited = lines_.AwaitKey(use.key->key, job->claimant());
    if (!job->awaited.has_value()) continue;
    if (job->gives_way_until == MonotonicTime::max()) job->gives_way_until = job->PauseUntil(now, kReservationTime);
    job->stage = Stage::kGivesWay;
    return true;
  }
  return false;
}

Task<absl::Status> TypedSequencer::AwaitFreeKey(Job* job) {
  HENGE_CHECK(job->awaited.has_value());
  const StatusCompletion key_free = *std::exchange(job->awaited, std::nullopt);
  [[maybe_unused]] const absl::Status in_time = co_await AwaitUntil(key_free, job->gives_way_until);
  co_return absl::OkStatus();
}

void TypedSequencer::TellLines(Job* job, const JobKeyspace& keys, const JobResult& result) {
  if (lines_.size() == 0) return;
  for (const JobKeyspace::Use& use : keys.used()) {
    if (!lines_.IsAwaited(use.key->key)) continue;
    TimeExpiry(use, job->now_ms);
    if (!keys.HasWritten(*use.key) || !keys.may_serve_waiters()) continue;
    lines_.OnChange(use.key->key, job->claimant());
    if (!job->commands().wait.has_value()) job->served.push_back(lines_.AwaitServed(use.key->key));
  }
  if (!job->Is(WaitStep::kClaim)) return;
  if (result.wait.has_value()) {
    lines_.PassTurn(job->waiter());
  } else {
    lines_.Leave(job->waiter());
  }
}

// Consecutive calls of the same command count as one change, so the job isn't ended between them. Otherwise each push
// of a pipeline would need its own batch.
bool TypedSequencer::WaitersComeFirst(const CommandJob& job, size_t next, const JobKeyspace& keys,
                                      AwaitedUses* awaited) const {
  if (lines_.size() == 0) return false;
  for (; awaited->checked < keys.used().size(); ++awaited->checked) {
    const LoadedKey& key = *keys.used()[awaited->checked].key;
    if (lines_.IsAwaited(key.key)) awaited->keys.push_back(&key);
  }
  const auto is_written = [&keys](const LoadedKey* key) { return keys.HasWritten(*key); };
  if (std::ranges::none_of(awaited->keys, is_written)) return false;
  const CommandWords& words = job.commands[next];
  const CommandSpec* const spec = FindKeyCommand(words[0]);
  // A script may use any key.
  if (CheckWords(spec, words).has_value() || spec->name.starts_with("eval")) return true;
  if (awaited->writer == nullptr) awaited->writer = FindKeyCommand(job.commands[next - 1][0]);
  if (spec == awaited->writer) return false;
  std::vector<std::string_view> names;
  AppendKeys(*spec, words, &names);
  std::ranges::sort(names);
  const Bucket& bucket = *core_.ring->state().FindBucket(job.databases[0].bucket);
  return std::ranges::any_of(awaited->keys, [&](const LoadedKey* key) {
    return is_written(key) && key->key.bucket == bucket.id &&
           std::ranges::binary_search(names, ClientKey(bucket, key->key.key));
  });
}

}  // namespace henge
