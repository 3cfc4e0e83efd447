#include "sequencer/typed/typed_sequencer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "core/model/messages/expired_events.h"
#include "core/model/ring/stored_key.h"
#include "core/model/versions/read_edge.h"
#include "core/runtime/timer_await.h"
#include "redis/reply_writer.h"
#include "sequencer/model/job_failures.h"
#include "sequencer/typed/alone_round.h"
#include "sequencer/typed/recall.h"

namespace henge {
namespace {

// A job begins no further command after this long, so that other clients get their turn.
constexpr Duration kJobSlice = std::chrono::milliseconds(5);
// A run that meets keys that aren't loaded is repeated. The job becomes a long job, which loads keys as it goes, after
// kColdRunsMax such runs, or after a few such runs with over kKeysOfColdRunsMax keys in all.
constexpr int kColdRunsMax = 32;
constexpr size_t kKeysOfColdRunsMax = 8192;
// The maximum number of pages that SweepSubtotals() rewrites for one job. KeyUpkeep rewrites the rest in the
// background.
constexpr size_t kSubtotalPagesMax = 1024;

absl::Status OwnersLate() { return absl::DeadlineExceededError("the owners did not answer in time"); }

// Asks the replicas whether an earlier attempt of `call` has run. This is a separate task, so that it can continue
// after the job has timed out.
Task<void> RecallInto(KeyLoaderPtr loader, SequencedCallPtr call, std::shared_ptr<std::optional<std::string>> result,
                      StatusCompletion done) {
  absl::StatusOr<std::optional<std::string>> recalled = co_await RecallJob(std::move(loader), std::move(call));
  if (recalled.ok()) *result = std::move(*recalled);
  done.Set(recalled.status());
}

// The network may deliver a first attempt twice. If one copy has run here, the other must go on as a retry: the next
// sequencer may have missed the batch of a cache, and would run the job again.
void MarkIfKnown(const BatchLog& batches, SequencedCall* call) {
  if (call->first_sent.has_value() || !IsMutation(call->request.op) || batches.Find(call->write_id) == nullptr) return;
  call->in_doubt = true;
  call->first_sent = MonotonicTime::min();
}

// Rewrites the pages of the keys that were deleted or overwritten without a majority, where the pages hold subtotals
// (other writers' sums of increments). The majority keeps adding to its subtotals. So it must learn, together with the
// delete, which sums the delete has seen, or a reset counter would jump back (T12).
void SweepSubtotals(const JobKeyspace& keys) {
  size_t left = kSubtotalPagesMax;
  for (const JobKeyspace::Use& use : keys.used()) {
    const LoadedKey& key = *use.key;
    if (keys.HasWritten(key) && key.head.pages > 0 && key.complete()) left -= key.collection->SweepSubtotals(left);
  }
}

}  // namespace

Task<void> TypedSequencer::Run(SequencedCallPtr call, MonotonicTime listen_until) {
  Job job{.call = call, .loader = tenures_.Of(call->key.partition)};
  absl::Status status;
  if (job.loader == nullptr) status = co_await FindTenure(&job);
  if (status.ok() && job.loader->tenure().alone()) {
    job.loader->tenure().in_use = true;
    status = CheckAlone(*call);
  }
  if (!status.ok()) {
    MarkIfKnown(core_.voter.batches(), call.get());
    co_return Refuse(*call, std::move(status));
  }
  if (!call->job.cut.empty()) co_return co_await TakeCut(&job);
  if (job.mutates() && (call->first_sent.has_value() || core_.voter.batches().Find(call->write_id) != nullptr)) {
    status = co_await FindEarlierAttempt(&job);
  }
  if (status.ok() && call->job.wait.has_value()) status = co_await StandInLine(&job, listen_until);
  job.now_ms = core_.env.clock.WallNow().time_since_epoch().count();
  while (status.ok() && !job.HasRun()) {
    status = TryToRun(&job);
    if (!status.ok() || job.HasRun()) break;
    status = co_await AwaitNextRun(&job);
    if (!job.KeepsItsTime()) job.now_ms = std::max(job.now_ms, core_.env.clock.WallNow().time_since_epoch().count());
  }
  if (job.has_long_turn) EndLongTurn(&job);
  if (!status.ok()) {
    MarkIfKnown(core_.voter.batches(), call.get());
    co_return Reply(&job, status);
  }
  job.held.clear();
  job.drafted.clear();
  job.draft.reset();
  keys_.Trim();
  const MonotonicTime ran = core_.env.clock.Now();
  job.claim.reset();
  lines_.Pump();
  if (job.stage == Stage::kAwaitsMajority) {
    const TimerId late = core_.env.executor.RunAt(
        call->deadline, [completion = *job.awaited]() mutable { completion.Set(OwnersLate()); });
    status = co_await *job.awaited;
    core_.env.executor.Cancel(late);
  }
  // The reply waits until the blocked commands that this job has woken are served. If one of them is a BLMOVE, this
  // job's client then also sees the element at its destination.
  for (const StatusCompletion& served : job.served) {
    [[maybe_unused]] const absl::Status in_time = co_await AwaitUntil(served, job.PauseUntil(ran, kReservationTime));
  }
  if (job.effect == Job::Effect::kWrote && !absl::IsCancelled(status)) {
    call->in_doubt = true;
    call->first_sent = call->first_sent.value_or(ran);
    call->maybe_alone = call->maybe_alone || job.loader->tenure().alone();
  }
  Reply(&job, status);
}

Task<absl::Status> TypedSequencer::AwaitNextRun(Job* job) {
  if (job->stage == Stage::kGivesWay) return AwaitFreeKey(job);
  if (job->stage == Stage::kLacksKeys) return LoadKeys(job);
  if (job->stage == Stage::kLacksDraft) return DraftRange(job);
  if (job->stage == Stage::kAwaitsCut) return AwaitCut(job);
  if (job->stage == Stage::kHasOverdue) return RemoveOverdueFields(job);
  if (job->stage == Stage::kIsLong) return RunLong(job);
  if (job->stage == Stage::kLacksRoom) return events_.AwaitRoom(job);
  HENGE_CHECK(job->stage == Stage::kLacksCapacity);
  return Await(job->loader->tenure().NextCapacity(), job);
}

Task<absl::Status> TypedSequencer::Await(StatusCompletion completion, const Job* job) {
  const TimerId late =
      core_.env.executor.RunAt(job->BeginBy(), [completion]() mutable { completion.Set(OwnersLate()); });
  absl::Status status = co_await completion;
  core_.env.executor.Cancel(late);
  co_return status;
}

Task<absl::Status> TypedSequencer::FindTenure(Job* job) {
  const PartitionId partition = job->call->key.partition;
  const absl::Status opened = co_await Await(tenures_.Open(partition), job);
  job->loader = tenures_.Of(partition);
  if (job->loader != nullptr) co_return absl::OkStatus();
  if (opened.ok()) co_return absl::UnavailableError("another owner has taken the term");
  if (!absl::IsFailedPrecondition(opened)) co_return opened;
  const absl::Status may = CheckAlone(*job->call);
  if (absl::IsUnavailable(may)) co_return absl::UnavailableError(absl::StrCat(opened.message(), "; ", may.message()));
  job->loader = tenures_.BeginAlone(partition);
  co_return absl::OkStatus();
}

absl::Status TypedSequencer::CheckAlone(const SequencedCall& call) const {
  const Bucket* const bucket = core_.ring->state().FindBucket(call.key.bucket);
  if (bucket == nullptr || bucket->mode == BucketMode::kStrict) {
    return absl::UnavailableError(bucket != nullptr && bucket->cache.has_value()
                                      ? "a cache takes no writes without a majority"
                                      : "a strict bucket is not served without a majority");
  }
  HENGE_RETURN_IF_ERROR(CheckCopiesInReach(core_, call.key.partition, *bucket));
  if (call.request.consistency.mode == QuorumMode::kSloppy) return absl::OkStatus();
  return absl::FailedPreconditionError("a strict request is not served without a majority");
}

// Looks for an attempt of the job that ran before this node's current Tenure. TryToRun() checks for an attempt within
// this Tenure, because such an attempt may still arrive while this function waits.
Task<absl::Status> TypedSequencer::FindEarlierAttempt(Job* job) {
  // The long job that is running may be the earlier attempt (T46).
  while (job->loader->tenure().is_reserved()) {
    job->call->in_doubt = true;
    if (absl::Status ended = co_await Await(job->loader->tenure().NextCapacity(), job); !ended.ok()) co_return ended;
  }
  const BatchLog::Job* const known = core_.voter.batches().Find(job->call->write_id);
  if (known != nullptr) job->call->in_doubt = true;
  if (known != nullptr && known->tenure == job->loader->tenure().id()) co_return absl::OkStatus();
  const auto result = std::make_shared<std::optional<std::string>>();
  const StatusCompletion recalled;
  tasks_.Spawn(RecallInto(job->loader, job->call, result, recalled));
  const absl::Status status = co_await Await(recalled, job);
  if (!status.ok()) co_return status;
  const bool has_run = result->has_value();
  if (has_run) job->TakeEarlierResult(**result);
  job->call->in_doubt = has_run;
  ++(has_run ? core_.metrics.job_retries_found : core_.metrics.job_retries_run);
  core_.env.tracer.Event(Severity::kDebug, has_run ? "JobFound" : "JobLost", {});
  co_return status;
}

Task<absl::Status> TypedSequencer::LoadKeys(Job* job) {
  size_t bytes = 0;
  size_t bytes_max = LoadedBytesMax(*job);
  for (size_t next = 0; next < job->held.size() && bytes <= bytes_max;) {
    std::vector<LoadedKeyPtr> page;
    const size_t first = next;
    for (; next < job->held.size() && page.size() < kLoadKeysMax; ++next) {
      if (!job->held[next]->ready) page.push_back(job->held[next]);
    }
    if (page.empty()) break;
    if (absl::Status loaded = co_await Await(job->loader->Load(page), job); !loaded.ok()) co_return loaded;
    for (size_t i = first; i < next; ++i) bytes += job->held[i]->head.pages > 0 ? 0 : job->held[i]->counted_bytes;
  }
  if (bytes <= bytes_max) bytes_max += 2 * keys_.collection_bytes_max();
  for (size_t i = 0; i < job->held.size() && bytes <= bytes_max; ++i) {
    const LoadedKeyPtr& key = job->held[i];
    if (key->ready && !keys_.IsLoaded(*key)) {
      const absl::Status loaded = co_await Await(job->loader->LoadPages(key), job);
      if (!loaded.ok()) co_return loaded == OwnersLate() ? StillLoadingError() : loaded;
    }
    if (key->head.pages > 0) bytes += key->member_bytes();
  }
  if (bytes <= bytes_max) co_return absl::OkStatus();
  if (!job->commands().transaction && std::min(job->commands().commands.size(), job->commands_max) > 1) {
    job->commands_max = 1;
  } else {
    const std::string error = absl::StrCat(kKeysTooLargeError, bytes_max >> 20, " MiB of memory: name fewer");
    job->result() = {.replies = std::vector(1, ErrorReply(error))};
    job->stage = Stage::kHasResult;
  }
  co_return absl::OkStatus();
}

absl::Status TypedSequencer::CheckMayRun(const Job& job) const {
  if (core_.env.clock.Now() >= job.BeginBy()) return TooLateError();
  if (core_.HasClientLeft(*job.call)) return AbandonedError();
  const ClusterState& state = core_.ring->state();
  const auto is_unknown = [&state](const JobDatabase& database) { return database.bucket >= state.next_bucket_id; };
  const BucketId bucket = job.commands().databases[0].bucket;
  if (bucket != job.call->key.bucket || state.FindBucket(bucket) == nullptr ||
      std::ranges::any_of(job.commands().databases, is_unknown)) {
    return absl::UnavailableError("the sequencer knows other buckets than the client's node");
  }
  return absl::OkStatus();
}

void TypedSequencer::FindRunOfTenure(Job* job) {
  SequencedCall& call = *job->call;
  if (!IsMutation(call.request.op)) return;
  const uint64_t tenure = job->loader->tenure().id();
  const BatchLog::Job* const known = core_.voter.batches().Find(call.write_id);
  if (known != nullptr && known->tenure == tenure) {
    job->TakeEarlierResult(known->result);
    call.in_doubt = true;
    call.first_sent = call.first_sent.value_or(MonotonicTime::min());
  } else if (const BatchLog::Job* idle = idle_runs_.Find(call.write_id); idle != nullptr && idle->tenure == tenure) {
    if (job->stage != Stage::kHasResult) job->TakeEarlierResult(idle->result);
  }
}

// Remembers a forwarded write that changed nothing, because the network may deliver it again. If a pop has found
// nothing, its duplicate must not remove an element that no client would receive.
void TypedSequencer::NoteIdleRun(const Job& job) {
  const SequencedCall& call = *job.call;
  if (call.hops == 0 || !job.mutates()) return;
  std::string result = job.result().Encode();
  if (result.size() > BatchLog::kResultBytesMax) return;
  idle_runs_.NoteRun(call.write_id, JobTrace::kRun, job.loader->tenure().id(), std::move(result),
                     core_.env.clock.Now());
}

absl::Status TypedSequencer::TryToRun(Job* job) {
  Tenure& tenure = job->loader->tenure();
  HENGE_RETURN_IF_ERROR(tenure.Check());
  FindRunOfTenure(job);
  if (job->stage == Stage::kHasResult) {
    job->AwaitMajority(tenure.Commit());
    return absl::OkStatus();
  }
  if (!tenure.HasCapacity() || (job->mutates() && tenure.sends_large_batch())) {
    job->stage = Stage::kLacksCapacity;
    return absl::OkStatus();
  }
  if (NeedsSuccessor(*job)) {
    job->EndAtOnce({.need = JobResult::Need::kSuccessor});
    return absl::OkStatus();
  }
  HENGE_RETURN_IF_ERROR(CheckMayRun(*job));
  if (EndsWithoutTurn(job) || FlushesCache(job)) return absl::OkStatus();
  const bool is_range = job->commands().range.has_value();
  if (is_range) HENGE_RETURN_IF_ERROR(CheckRange(job));
  if (is_range && job->stage != Stage::kNew) return absl::OkStatus();
  HENGE_CHECK(!tenure.alone() || job->call->request.consistency.mode == QuorumMode::kSloppy);  // T7
  HENGE_CHECK(!job->Is(WaitStep::kListen));  // T39: a command does nothing while it waits

  if (job->seed == 0) job->seed = core_.env.random.Next64();
  if (job->commands().is_long && tenure.RunsLongJobs(core_.voter.caches().Of(job->call->key.bucket) != nullptr)) {
    job->stage = Stage::kIsLong;
    return absl::OkStatus();
  }
  JobKeyspace keys(tenure, job->commands(), job->now_ms, job->seed);
  const bool stays_cold =
      job->cold_runs >= kColdRunsMax || (job->cold_runs > 2 && job->keys_of_cold_runs > kKeysOfColdRunsMax);
  if (stays_cold && !is_range) keys.LeaveColdKeysToLongRun();
  RunJob(job, core_.runner, keys);
  return KeepOrUndo(job, keys);
}

// Each step is a separate batch, so that any number of fields can be removed.
Task<absl::Status> TypedSequencer::RemoveOverdueFields(Job* job) {
  Tenure& tenure = job->loader->tenure();
  for (const JobKeyspace::Use& use : std::vector(std::move(job->overdue))) {
    for (bool removed = true; removed;) {
      if (absl::Status holds = tenure.Check(); !holds.ok()) co_return holds;
      if (!tenure.HasCapacity() || NeedsSuccessor(*job) || !CheckMayRun(*job).ok()) co_return absl::OkStatus();
      if (absl::Status admitted = core_.local.AdmitWrite(/*tombstone=*/true); !admitted.ok()) co_return admitted;
      {
        JobKeyspace keys(tenure, job->commands(), job->now_ms, job->seed);
        keys.RemoveOverdueFields(use);
        removed = keys.wrote();
        if (removed) tenure.AddKey(use.key, /*stores=*/false);
        if (auto events = keys.TakeMessages(); !events.empty()) events_.Add(tenure, keys, std::move(events));
      }
      const absl::Status committed = co_await Await(tenure.Commit(), job);
      if (!committed.ok()) co_return committed == OwnersLate() ? StillLoadingError() : committed;
    }
  }
  co_return absl::OkStatus();
}

void TypedSequencer::RunJob(Job* job, CommandRunner& runner, JobKeyspace& keys) {
  if (job->commands().wait.has_value()) {
    job->result() = RunBlocking(*job, runner, keys);
  } else if (job->draft != nullptr) {
    RunRange(*job, keys);
  } else {
    RunCommands(*job, runner, keys, &job->result());
  }
}

absl::Status TypedSequencer::KeepOrUndo(Job* job, JobKeyspace& keys) {
  const bool needs_disk = keys.wrote() && !keys.lacks_keys() && !keys.is_cache();
  absl::Status admitted = needs_disk ? core_.local.AdmitWrite(!keys.stores()) : absl::OkStatus();
  if (needs_disk && admitted.ok()) admitted = CheckThrottle(job, keys);
  if (!keys.lacks_keys() && admitted.ok() && !events_.LacksRoom(job, keys) && !GivesWay(job, keys)) {
    EndRun(job, keys);
    return absl::OkStatus();
  }
  keys.UndoAll();
  job->result() = {};
  if (keys.lacks_keys()) {
    ++core_.metrics.reruns;
    ++job->cold_runs;
    job->keys_of_cold_runs += keys.used().size();
    job->overdue.assign(keys.overdue().begin(), keys.overdue().end());
    job->stage = job->overdue.empty() ? Stage::kLacksKeys : Stage::kHasOverdue;
    if (keys.awaits_cut()) job->stage = Stage::kAwaitsCut;
  }
  job->held.clear();
  for (const JobKeyspace::Use& use : keys.used()) job->held.push_back(use.key);
  return admitted;
}

void TypedSequencer::EndRun(Job* job, JobKeyspace& keys) {
  HENGE_CHECK(!keys.lacks_keys());  // T37: a run that assumed an unloaded key to be absent is never kept
  Tenure& tenure = job->loader->tenure();
  const SequencedCall& call = *job->call;
  JobResult& result = job->result();
  if (job->Is(WaitStep::kFirst) && result.wait.has_value()) TakePlace(*job, keys, &result);
  TellLines(job, keys, result);
  job->messages = keys.TakeMessages();
  const bool wrote = job->mutates() && (keys.wrote() || !job->messages.empty());
  if (wrote) {
    job->effect = Job::Effect::kWrote;
    job->client_delay = DelayOfWriter(*job, keys);
  }
  // A job that asks the client's node to list the keys also waits for a commit, because that node's scan finds only
  // committed writes.
  const bool needs_batch = KeepRun(job, keys) || wrote || result.listing_mark != 0;
  // A command that blocks without writing tells the client nothing, so no majority need confirm its run. The exception
  // is a stream read that has resolved `$` to an id, since that id decides what the client gets.
  if (result.wait.has_value() && !wrote && (job->mutates() || result.wait->command.again.empty())) {
    return EndWithoutEffect(job, std::move(result));
  }
  const bool asks_nobody = !needs_batch && !job->mutates() && job->draft == nullptr &&
                           core_.ring->state().FindBucket(call.key.bucket)->read_quorum == 1;
  result.exclusive = !tenure.alone() && !asks_nobody;
  (result.exclusive ? core_.metrics.replies_exclusive : core_.metrics.replies_alone) += result.replies.size();
  work_.Note(call.key.bucket, call.readers * result.replies.size());
  if (keys.flushes()) {
    // The stored result is left empty, so that a retry isn't told that the flush has succeeded. If this batch misses a
    // majority, the next sequencer completes it only key by key, which omits the flush.
    tenure.AddResult(call.write_id, "", keys.is_cache());
  } else if (wrote) {
    tenure.AddResult(call.write_id, result.Encode(), keys.is_cache());
  } else {
    NoteIdleRun(*job);
  }
  if (needs_batch && (wrote || keys.wrote()) && !job->messages.empty()) {
    events_.Add(tenure, keys, std::exchange(job->messages, {}));
  }
  if (needs_batch) {
    job->AwaitMajority(tenure.Commit());
  } else if (asks_nobody) {
    job->stage = Stage::kEnded;
  } else {
    job->AwaitMajority(tenure.Confirm());
  }
}

// The job's result isn't kept, because a retry may simply flush again.
bool TypedSequencer::FlushesCache(Job* job) {
  const CommandJob& commands = job->commands();
  if (commands.transaction || commands.commands.size() != 1 || commands.commands[0][0] != "flushdb") return false;
  if (core_.voter.caches().Of(job->call->key.bucket) == nullptr) return false;
  job->loader->tenure().caches.Flush(job->call->key.bucket);
  job->result() = {.replies = {"+OK\r\n"}};
  job->AwaitMajority(job->loader->tenure().Commit());
  return true;
}

bool TypedSequencer::KeepRun(Job* job, JobKeyspace& keys) {
  Tenure& tenure = job->loader->tenure();
  if (keys.is_cache()) job->cache_capacity = keys.CloseCache(*job->call);
  if (tenure.alone()) SweepSubtotals(keys);
  bool waits = false;
  for (const JobKeyspace::Use& use : keys.used()) {
    if (keys.HasCreated(*use.key)) keys_.absent().Forget(use.key->key);
    if (keys.joins_siblings() && tenure.IsShared(use.key->key.bucket)) job->loader->upkeep().MintJoins(use.key);
    if (!keys.is_cache()) {
      const bool is_paged = use.key->head.pages > 0;
      if (keys.HasWritten(*use.key)) tenure.AddKey(use.key, keys.stores());
      if (keys.HasWritten(*use.key) || is_paged) job->loader->upkeep().Consider(use.key);
      const bool fields_expire = use.key->FirstFieldExpiry() != 0 || use.key->hides_fields();
      if (HasExpiredEvent(use.database->key_events) || is_paged || fields_expire) TimeExpiry(use, job->now_ms);
    }
    waits = waits || !tenure.IsCommitted(*use.key);
  }
  return waits;
}

void TypedSequencer::RunCommands(const Job& job, CommandRunner& runner, JobKeyspace& keys, JobResult* result) {
  const CommandJob& commands = job.commands();
  const size_t count = commands.transaction ? 1 : std::min(commands.commands.size(), CommandsMax(job));
  const MonotonicTime until = count > 1 ? core_.env.clock.Now() + kJobSlice : MonotonicTime();
  result->replies.reserve(count);
  if (count > 1) keys.Prefetch(commands.commands);
  AwaitedUses awaited;
  for (size_t i = 0; i < count && (i == 0 || core_.env.clock.Now() < until); ++i) {
    if (i > 0 && WaitersComeFirst(commands, i, keys, &awaited)) break;
    std::string reply;
    keys.BeginCommand();
    keys.KeepToSlotOf(std::span(commands.commands).subspan(i, commands.transaction ? std::dynamic_extent : 1));
    if (commands.transaction) {
      runner.RunTransaction(commands, keys, &reply);
    } else {
      runner.Run(commands.commands[i], keys, commands.protocol, &reply);
    }
    if (!keys.lacks_keys() && !keys.aborted()) NoteIfCrossed(commands, i, keys);
    if (!keys.EndCommand(std::move(reply), result)) break;
  }
}

void TypedSequencer::NoteIfCrossed(const CommandJob& job, size_t command, const JobKeyspace& keys) {
  if (!keys.CrossedSlots(std::span(job.commands).subspan(command, job.transaction ? std::dynamic_extent : 1))) return;
  const Bucket* const bucket = core_.ring->state().FindBucket(job.databases[0].bucket);
  if (bucket != nullptr)
    cross_slot_log_.Note(*bucket, job.transaction ? "exec" : keys.command_name(), core_.env.clock.Now());
}

void TypedSequencer::Reply(Job* job, const absl::Status& status) {
  SequencedCall& call = *job->call;
  if (absl::IsDeadlineExceeded(status) || absl::IsResourceExhausted(status)) {
    Refuse(call, status);
    if (job->effect != Job::Effect::kWrote)
      call.reply.retry_after_ms = job->client_delay / std::chrono::milliseconds(1);
    return;
  }
  if (!status.ok() && !absl::IsUnknown(status)) return Refuse(call, absl::UnavailableError(status.message()));
  SequencedReply& reply = call.reply;
  reply.status = status;
  if (status.ok() && job->effect == Job::Effect::kLostResult) {
    reply.status = absl::UnknownError("an earlier attempt has run, but its reply was lost and could not be kept");
  }
  reply.facts.needed = static_cast<uint32_t>(QuorumOf(*core_.ring, call.key.partition));
  if (!reply.status.ok()) {
    ++core_.metrics.job_retries_unknown;
    reply.outcome = MutationOutcome::kUnknown;
    return;
  }
  const uint32_t owners = job->loader->tenure().alone() ? 1 : reply.facts.needed;
  if (job->mutates()) {
    reply.facts.primaries = reply.facts.durable = owners;
    reply.retry_after_ms = job->client_delay / std::chrono::milliseconds(1);
  } else {
    reply.facts.answered = owners;
  }
  if (!job->messages.empty()) core_.outlet.publish(MessageRun::Unnumbered(std::move(job->messages)));
}

}  // namespace henge
