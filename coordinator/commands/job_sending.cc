#include "coordinator/commands/job_sending.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "commands/arguments.h"
#include "commands/cache/meta_flags.h"
#include "commands/disk_need.h"
#include "commands/reply_writer.h"
#include "coordinator/commands/command_routes.h"
#include "coordinator/commands/held_job.h"
#include "coordinator/commands/key_walk.h"
#include "coordinator/pacing/patience.h"
#include "core/base/status_macros.h"
#include "core/model/ring/databases.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// FLUSHALL needs one for each database, and a takeover makes all of them useless.
constexpr int kListingsOfJobMax = 4 * kRedisDatabases;

size_t RepliesOwed(const CommandJob& job) { return job.transaction ? 1 : job.commands.size(); }

bool KnowsBucketsOf(const CommandJob& job, const ClusterState& state) {
  return std::ranges::all_of(job.databases, [&state](const JobDatabase& database) {
    return database.bucket == BucketId() || state.FindBucket(database.bucket) != nullptr;
  });
}

void TakeReplies(std::vector<std::string> replies, RoutedJob* routed) {
  std::vector<CommandWords>& commands = routed->job.commands;
  commands.erase(commands.begin(), routed->job.transaction ? commands.end() : commands.begin() + std::ssize(replies));
  if (routed->replies.empty()) {
    routed->replies = std::move(replies);
  } else {
    std::ranges::move(replies, std::back_inserter(routed->replies));
  }
}

// Other reads may draw at random, or tell one caller to compute a value.
bool IsRepeatable(const CommandWords& words) {
  constexpr std::string_view kNames[] = {"get",       "mget",   "exists", "hget",      "hmget",  "hgetall", "smembers",
                                         "sismember", "lrange", "zrange", "zrevrange", "zscore", "zrank",   "zrevrank"};
  return std::ranges::any_of(kNames, [&words](std::string_view name) { return IsWord(words[0], name); }) ||
         (words.size() > 2 && words[0] == "meta.get" && words[2] == "p" &&
          !MetaFlags(std::span(words).subspan(2)).Has('N'));
}

void NoteUsedKeys(DispatchCore& core, const Bucket& bucket, std::span<const CommandWords> commands) {
  std::vector<std::string_view> keys;
  for (const CommandWords& words : commands) {
    const CommandSpec& spec = *FindKeyCommand(words[0]);
    if (spec.name == "select") break;
    AppendKeys(spec, words, &keys);
  }
  const MonotonicTime now = core.env.clock.Now();
  for (const std::string_view key : keys) core.hot_keys.Note(bucket.name, key, now);
}

void FailJob(DispatchCall& call, const absl::Status& why, bool in_doubt, RoutedJob* routed) {
  const CommandJob& job = routed->job;
  std::vector<std::string> errors(RepliesOwed(job));
  for (size_t i = 0; i < errors.size(); ++i) {
    errors[i] =
        call.Fail(why, in_doubt && (job.transaction || FindKeyCommand(job.commands[i][0])->role >= Role::kWrite));
  }
  TakeReplies(std::move(errors), routed);
}

// A nearly full disk refuses a whole job for one command that stores data, but the others must go on. Leaves the first
// command in the job, and those behind it that would be refused with it. False if that is all of them.
bool SplitForFullDisk(const ClientReply& reply, CommandJob* job, std::vector<CommandWords>* held_back) {
  const bool is_full = absl::IsResourceExhausted(reply.status) && reply.retry_after_ms == 0;
  if (!is_full || reply.outcome != MutationOutcome::kNotApplied || job->transaction) return false;
  std::vector<CommandWords>& commands = job->commands;
  const auto stores = [](const CommandWords& words) { return StoresData(*FindKeyCommand(words[0])); };
  const auto rest = std::max(std::ranges::find_if_not(commands, stores), commands.begin() + 1);
  if (rest == commands.end()) return false;
  held_back->insert(held_back->begin(), std::make_move_iterator(rest), std::make_move_iterator(commands.end()));
  commands.erase(rest, commands.end());
  return true;
}

Task<absl::Status> AddDatabase(DispatchCall* call, const Bucket* selected, int number, CommandJob* job) {
  const std::string name = DatabaseName(call->core().ring->state(), number);
  absl::Status status = call->rights().Check({"select", Role::kRead, name});
  // A database that the job could not reach anyway is not created for it.
  if (status.ok() && selected->home == HomeOfBucket(name)) status = co_await call->OpenDatabase(number);
  if (!status.ok()) co_return status;
  const Bucket* other = FindDatabase(call->core().ring->state(), number);
  const bool in_reach = other != nullptr && other->typed && selected->typed && other->home == selected->home;
  job->databases.push_back(in_reach ? call->DatabaseOf(*other) : JobDatabase{.number = number});
  co_return absl::OkStatus();
}

Task<absl::Status> AddListing(DispatchCall* call, JobDatabase* database) {
  const RingPtr ring = call->core().ring;
  const Bucket* bucket = ring->state().FindBucket(database->bucket);
  if (bucket == nullptr || !bucket->home.has_value()) {
    co_return absl::FailedPreconditionError(
        "a script or a transaction can use all keys of a database only if they lie together: send the command alone");
  }
  std::vector<std::string>& keys = database->listing.emplace();
  size_t bytes = 0;
  for (KeyWalk walk(call, bucket); !walk.done();) {
    KeyWalk::Page page = co_await walk.Next();
    if (!page.ok()) co_return page.status();
    for (ScanRecord& record : *page) bytes += keys.emplace_back(std::move(record.key)).size();
    if (keys.size() <= kListingKeysMax && bytes <= kListingBytesMax) continue;
    co_return absl::FailedPreconditionError(
        absl::StrCat("a script or a transaction can use all keys of a database only up to ", kListingKeysMax,
                     " keys and ", kListingBytesMax, " bytes: send the command alone"));
  }
  std::ranges::sort(keys);
  co_return absl::OkStatus();
}

// Each need is met once at most, so a job can't ask forever. Only a listing may have to be renewed.
Task<absl::Status> MeetNeed(DispatchCall* call, const Bucket* selected, const JobResult* result, CommandJob* job) {
  const auto known = std::ranges::find(job->databases, result->database, &JobDatabase::number);
  const bool is_known = known != job->databases.end();
  if (result->need == JobResult::Need::kDatabase && !is_known && result->database >= 0) {
    co_return co_await AddDatabase(call, selected, result->database, job);
  }
  if (result->need == JobResult::Need::kListing && is_known &&
      (!known->listing.has_value() || result->listing_mark != 0)) {
    known->listing_mark = result->listing_mark;
    co_return co_await AddListing(call, &*known);
  }
  co_return absl::InternalError("the sequencer has neither run the command nor asked for anything new");
}

Task<void> FinishJob(DispatchCall* call, const Bucket* bucket, RoutedJob* routed, Completion<bool> finished) {
  while (!routed->job.commands.empty()) co_await AdvanceJob(call, bucket, routed);
  finished.Set(true);
}

}  // namespace

Task<ClientReply> SendJob(DispatchCore* core, const ClientRequest* envelope, const CommandJob* job,
                          MonotonicTime deadline, Duration waited) {
  const MonotonicTime begun = core->env.clock.Now();
  MonotonicTime now = begun;
  ClientReply reply{.outcome = MutationOutcome::kNotApplied};
  if (now >= deadline) reply.status = absl::DeadlineExceededError("the time ran out before its turn");
  for (int repeats = 0; now < deadline; ++repeats, now = core->env.clock.Now()) {
    ClientRequest request = *envelope;
    request.value = job->Encode();
    request.budget = deadline - now + waited;  // the coordinator takes the wait off again
    if (request.retry_age != Duration{0}) request.retry_age += now - begun;
    Completion<ClientReply> answered;
    core->cluster.SendJob(std::move(request), std::exchange(waited, Duration{0}),
                          [answered](ClientReply&& answer) mutable { answered.Set(std::move(answer)); });
    reply = co_await answered;
    if (reply.status.ok() || core->draining) break;
    const bool did_nothing = reply.outcome == MutationOutcome::kNotApplied || envelope->op == ClientOp::kQuery;
    const bool behind = absl::IsNotFound(reply.status) && KnowsBucketsOf(*job, core->ring->state());
    if (!did_nothing || !(behind || (envelope->patient && reply.retry_after_ms > 0))) break;
    const Duration asked = std::chrono::milliseconds(std::clamp<int64_t>(reply.retry_after_ms, 0, INT32_MAX));
    const MonotonicTime again =
        core->env.clock.Now() + std::max(asked, PauseBeforeRepeat(/*refused=*/true, repeats, Duration{0}));
    co_await SleepUntil(core->env.executor, std::min(again, deadline));
  }
  co_return reply;
}

absl::StatusOr<JobResult> ResultOfJob(const CommandJob& job, const ClientReply& reply) {
  if (reply.values.size() != 1) return absl::DataLossError("the sequencer's answer holds no replies");
  HENGE_ASSIGN_OR_RETURN(JobResult result, JobResult::Decode(reply.values.front()));
  if (result.replies.size() > RepliesOwed(job)) return absl::DataLossError("the sequencer has sent too many replies");
  return result;
}

void RoutedJob::Add(const CommandSpec& spec, CommandWords words) {
  writes = writes || spec.role >= Role::kWrite;
  job.commands.push_back(std::move(words));
}

Task<void> AdvanceJob(DispatchCall* call, const Bucket* bucket, RoutedJob* routed) {
  CommandJob& job = routed->job;
  ClientRequest envelope{.op = routed->writes ? ClientOp::kCommand : ClientOp::kQuery,
                         .bucket = bucket->name,
                         .key = routed->route,
                         .patient = true,
                         .repeatable = !routed->writes && std::ranges::all_of(job.commands, IsRepeatable)};
  std::vector<CommandWords> held_back;
  int listings = 0;
  for (const size_t before = routed->replies.size(); routed->replies.size() == before;) {
    NameJob(call->core(), &envelope);
    const MonotonicTime sent = call->core().env.clock.Now();
    ClientReply reply = co_await SendJob(&call->core(), &envelope, &job, call->deadline(), call->TakeWaited());
    if (!reply.status.ok()) reply = co_await HoldJob(call, envelope, &job, sent, std::move(reply));
    if (SplitForFullDisk(reply, &job, &held_back)) continue;
    absl::StatusOr<JobResult> result = reply.status.ok() ? ResultOfJob(job, reply) : reply.status;
    if (!result.ok()) {
      FailJob(*call, result.status(), routed->writes && reply.outcome != MutationOutcome::kNotApplied, routed);
      break;
    }
    call->NoteProgress(result->exclusive);
    if (!result->replies.empty()) {
      NoteUsedKeys(call->core(), *bucket,
                   std::span(job.commands).first(job.transaction ? job.commands.size() : result->replies.size()));
      TakeReplies(std::move(result->replies), routed);
      break;
    }
    // A listing is true only for the command that has asked for it.
    if (result->need == JobResult::Need::kListing && RepliesOwed(job) > 1) {
      std::move(job.commands.begin() + 1, job.commands.end(), std::back_inserter(held_back));
      job.commands.resize(1);
    }
    if (result->need == JobResult::Need::kListing && ++listings > kListingsOfJobMax) {
      TakeReplies(
          {call->Fail(absl::AbortedError("keys are written faster than they can be listed: send the command alone"))},
          routed);
      break;
    }
    const absl::Status met = co_await MeetNeed(call, bucket, &*result, &job);
    if (!met.ok()) TakeReplies({call->Fail(met)}, routed);
  }
  std::ranges::move(held_back, std::back_inserter(job.commands));
  for (JobDatabase& database : job.databases) database.listing.reset();
}

Task<void> RunWave(DispatchCall* call, const Bucket* bucket, std::vector<RoutedJob>* jobs) {
  std::vector<Completion<bool>> finished(jobs->size());
  for (size_t i = 0; i < jobs->size(); ++i) call->core().jobs.Spawn(FinishJob(call, bucket, &(*jobs)[i], finished[i]));
  for (const Completion<bool>& one : finished) co_await one;
}

Task<std::string> RunInParts(DispatchCall* call, const Bucket* bucket, const CommandSpec* spec, CommandWords words) {
  std::vector<CommandPart> parts = SplitCommand(*bucket, *spec, std::move(words));
  if (parts.empty()) co_return ErrorReply(WrongArity(spec->name));
  std::vector<std::string> replies;
  std::vector<std::string> errors;
  size_t bytes = 0;
  for (size_t next = 0; next < parts.size() && errors.empty();) {
    std::vector<RoutedJob> jobs;
    for (; next < parts.size() && jobs.size() < kWaveCommandsMax; ++next) {
      jobs.push_back({parts[next].route, call->JobIn(*bucket)});
      jobs.back().Add(*spec, std::move(parts[next].words));
    }
    co_await RunWave(call, bucket, &jobs);
    for (RoutedJob& job : jobs) {
      std::string& reply = job.replies.front();
      bytes += reply.size();
      (reply.starts_with('-') ? errors : replies).push_back(std::move(reply));
    }
    if (bytes > kJoinedReplyBytesMax) co_return ReplyTooLarge("ask for fewer keys");
  }
  if (errors.empty()) co_return JoinReplies(*spec, parts, replies, call->protocol());
  const bool may_have_written = spec->role >= Role::kWrite && (!replies.empty() || call->reply().in_doubt);
  if (may_have_written && parts.size() > 1) co_return call->FailInPart(errors.front());
  co_return std::move(errors.front());
}

}  // namespace henge
