#include "coordinator/dispatch/job_waves.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/dispatch/command_routes.h"
#include "coordinator/dispatch/held_job.h"
#include "coordinator/dispatch/job_needs.h"
#include "coordinator/dispatch/job_sending.h"
#include "core/base/check.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/slot.h"
#include "redis/arguments.h"
#include "redis/disk_need.h"
#include "redis/reply_writer.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace {

// Maximum number of times that keys are listed for one job. FLUSHALL needs one list for each database, and a change of
// the sequencer invalidates all lists.
constexpr int kListingsOfJobMax = 4 * kRedisDatabases;

void TakeReplies(std::vector<std::string> replies, RoutedJob* routed) {
  std::vector<CommandWords>& commands = routed->job.commands;
  if (routed->job.transaction || (replies.size() == commands.size() && routed->spent.empty())) {
    routed->spent = std::exchange(commands, {});
  } else {
    HENGE_CHECK(replies.size() <= commands.size());
    const auto unanswered = commands.begin() + std::ssize(replies);
    std::move(commands.begin(), unanswered, std::back_inserter(routed->spent));
    commands.erase(commands.begin(), unanswered);
  }
  if (routed->replies.empty()) {
    routed->replies = std::move(replies);
  } else {
    std::ranges::move(replies, std::back_inserter(routed->replies));
  }
}

void NoteUsedKeys(DispatchCore& core, const Bucket& bucket, std::span<const CommandWords> commands) {
  std::vector<std::string_view>& keys = core.keys;
  keys.clear();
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

// Runs the remaining commands of `routed` in `successor`, the bucket that now holds their keys. The commands are
// grouped by partition anew, since a conversion or a split may have put their keys into several partitions.
Task<void> RunInSuccessor(DispatchCall* call, const Bucket* successor, RoutedJob* routed) {
  std::vector<CommandWords> commands = std::exchange(routed->job.commands, {});
  std::vector<RoutedJob> jobs;
  CommandPlaces places;
  for (size_t next = 0; next < commands.size(); jobs.clear(), places.clear()) {
    for (; next < commands.size() && jobs.size() < kWaveCommandsMax; ++next) {
      const CommandSpec& spec = *FindKeyCommand(commands[next][0]);
      std::vector<std::string_view> keys;
      AppendKeys(spec, commands[next], &keys);
      const std::optional<std::string_view> route = SharedRoute(*successor, keys);
      if (!route.has_value()) break;
      auto job = std::ranges::find(jobs, *route, &RoutedJob::route);
      if (job == jobs.end()) job = jobs.insert(job, {std::string(*route), call->JobIn(*successor)});
      job->follows_number = routed->follows_number;
      places.emplace_back(job - jobs.begin(), job->job.commands.size());
      job->Add(spec, std::move(commands[next]));
    }
    if (!jobs.empty()) {
      co_await RunWave(call, successor, &jobs);
      std::vector<std::string> replies = co_await FinishPipeline(call, &jobs, &places);
      std::ranges::move(replies, std::back_inserter(routed->replies));
      continue;
    }
    CommandWords& words = commands[next++];
    const CommandSpec* const spec = FindKeyCommand(words[0]);
    std::string reply = CrossSlotReply(*successor);
    if (spec->Has(CommandSpec::kSplits)) reply = co_await RunInParts(call, successor, spec, std::move(words));
    routed->replies.push_back(std::move(reply));
  }
}

// Splits a job that a nearly full disk has refused. One command that stores data makes the disk refuse the whole job,
// but the other commands must still run. Keeps in the job the first command, or the leading commands that store data,
// and moves the rest to `held_back`. Returns false if the job stays whole.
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

// Returns true if a bucket of `job` is paused or dropped, as by a flush or a conversion. The listing of keys needs this
// check, because it reads the stores directly, so no sequencer reports such a change to it.
bool MeetsSwap(const ClusterState& state, const CommandJob& job) {
  return std::ranges::any_of(job.databases, [&state](const JobDatabase& database) {
    // A database that the job can't reach has no bucket.
    return database.role != Role::kNone && (state.IsDropped(database.bucket) || IsPaused(state, database.bucket));
  });
}

void ForgetListings(CommandJob* job) {
  for (JobDatabase& database : job->databases)
    database = {database.number, database.bucket, database.role, database.key_events};
}

}  // namespace

void RoutedJob::Add(const CommandSpec& spec, CommandWords words) {
  writes = writes || spec.role >= Role::kWrite;
  shares_read = shares_read && spec.SharesRead(words);
  job.commands.push_back(std::move(words));
}

Completion<bool> JobWave::Run() {
  HENGE_CHECK(!jobs_.empty());
  begun_ = call_.core().env.clock.Now();
  for (RoutedJob& routed : jobs_) Send(&routed);
  return ended_;
}

void JobWave::FillEnvelope(const RoutedJob& routed, ClientRequest* envelope) const {
  envelope->op = routed.writes ? ClientOp::kCommand : ClientOp::kQuery;
  envelope->bucket = bucket_.name;
  envelope->key = routed.route;
  envelope->patient = true;
  call_.NameClient(envelope);
  envelope->repeatable = !routed.writes && routed.shares_read;
}

void JobWave::Send(RoutedJob* routed) {
  auto sent = std::make_shared<SequencedCall>();
  FillEnvelope(*routed, &sent->request);
  NameJob(call_.core(), &sent->request);
  if (TakesLong(routed->job)) call_.AllowLongJob();
  sent->job = std::move(routed->job);
  SendCall(call_.core(), std::move(sent), call_.deadline(), call_.TakeWaited(),
           [this, routed](SequencedCall& ended) { OnReply(routed, ended); });
}

void JobWave::OnReply(RoutedJob* routed, SequencedCall& sent) {
  routed->job = std::move(sent.job);
  SequencedReply& reply = sent.reply;
  if (reply.status.ok() && reply.result.replies.size() == RepliesOwed(routed->job)) {
    TakeResult(routed, std::move(reply.result));
    return EndJob();
  }
  call_.core().jobs.Spawn(Continue(routed, sent.request.op_id, std::move(reply)));
}

void JobWave::TakeResult(RoutedJob* routed, JobResult result) {
  const CommandJob& job = routed->job;
  call_.NoteProgress(result.exclusive);
  NoteUsedKeys(call_.core(), bucket_,
               std::span(job.commands).first(job.transaction ? job.commands.size() : result.replies.size()));
  TakeReplies(std::move(result.replies), routed);
}

// Counts one job as ended. Setting `ended_` after the last job resumes the coroutine that owns this JobWave, and that
// coroutine may destroy the JobWave. Set() is therefore called on a copy of `ended_`.
void JobWave::EndJob() {
  HENGE_CHECK(open_ > 0);
  if (--open_ == 0) Completion<bool>(ended_).Set(true);
}

Task<void> JobWave::Continue(RoutedJob* routed, OpId id, SequencedReply first) {
  ClientRequest envelope{.op_id = id};
  FillEnvelope(*routed, &envelope);
  co_await Advance(routed, envelope, std::move(first));
  while (goal_ == Goal::kAllReplies && !routed->job.commands.empty() && !routed->has_lost_number)
    co_await Advance(routed, envelope, std::nullopt);
  EndJob();
}

Task<void> JobWave::Advance(RoutedJob* routed, ClientRequest envelope, std::optional<SequencedReply> first) {
  DispatchCore* const core = &call_.core();
  CommandJob& job = routed->job;
  std::vector<CommandWords> held_back;
  int listings = 0;
  for (const size_t before = routed->replies.size(); routed->replies.size() == before;) {
    const MonotonicTime sent = first.has_value() ? begun_ : core->env.clock.Now();
    SequencedReply reply;
    if (first.has_value()) {
      reply = *std::exchange(first, std::nullopt);
      reply = co_await RepeatWhileRefused(core, &envelope, &job, sent, call_.deadline(), std::move(reply));
    } else {
      NameJob(*core, &envelope);
      call_.NameClient(&envelope);
      if (TakesLong(job)) call_.AllowLongJob();
      reply = co_await SendJob(core, &envelope, &job, call_.deadline(), Duration{0});
    }
    if (!reply.status.ok()) reply = co_await HoldJob(&call_, envelope, &job, sent, std::move(reply));
    if (SplitForFullDisk(reply, &job, &held_back)) continue;
    absl::StatusOr<JobResult> result = ResultOfJob(job, &reply);
    // A node that knows that the bucket was replaced answers NOT_FOUND before a sequencer sees the job. The job then
    // goes on to the new bucket.
    const bool did_nothing = !routed->writes || reply.outcome == MutationOutcome::kNotApplied;
    if (absl::IsNotFound(result.status()) && did_nothing &&
        HasGivenWay(core->ring->state(), job.databases[0].bucket, bucket_.name)) {
      result = JobResult{.need = JobResult::Need::kSuccessor};
    }
    if (!result.ok()) {
      FailJob(call_, result.status(), routed->writes && reply.outcome != MutationOutcome::kNotApplied, routed);
      break;
    }
    if (!result->replies.empty()) {
      TakeResult(routed, *std::move(result));
      break;
    }
    if (result->need != JobResult::Need::kSuccessor) {
      call_.NoteProgress(result->exclusive);
      // The job keeps only its first command, and the others are sent later. A list of keys is valid only for the
      // command that asked for it, and a job with `is_long` may hold only one command.
      if (result->need != JobResult::Need::kDatabase && RepliesOwed(job) > 1) {
        held_back.insert(held_back.begin(), std::make_move_iterator(job.commands.begin() + 1),
                         std::make_move_iterator(job.commands.end()));
        job.commands.resize(1);
      }
      const bool may_list = result->need != JobResult::Need::kListing || ++listings <= kListingsOfJobMax;
      absl::Status met = absl::AbortedError("keys are written faster than they can be listed: send the command alone");
      if (may_list) met = co_await MeetNeed(&call_, &bucket_, &*result, &job);
      if (met.ok()) continue;
      if (!may_list || !MeetsSwap(core->ring->state(), job)) {
        TakeReplies({call_.Fail(met)}, routed);
        break;
      }
      ForgetListings(&job);
    }
    const bool goes_on = co_await FollowSuccessor(routed);
    if (!goes_on) break;
  }
  std::ranges::move(held_back, std::back_inserter(job.commands));
  job.is_long = false;
  ForgetListings(&job);
}

Task<bool> JobWave::FollowSuccessor(RoutedJob* routed) {
  CommandJob& job = routed->job;
  absl::Status status = co_await call_.AwaitSuccessor(&job);
  const RingPtr ring = call_.core().ring;
  const ClusterState& state = ring->state();
  job.databases.resize(1);
  if (status.ok() && IsRenumbered(state, job.databases[0])) {
    if (goal_ == Goal::kFirstReplies) co_return false;
    const Bucket* const present = FindDatabase(state, job.databases[0].number);
    if (routed->follows_number && present != nullptr && present->typed) {
      routed->has_lost_number = true;
      co_return false;
    }
    RenewNumber(state, &job.databases.front());
  }
  if (status.ok() && !state.IsDropped(job.databases[0].bucket, PartitionOf(routed->route))) co_return true;
  if (status.ok() && goal_ == Goal::kFirstReplies) co_return false;
  const Bucket* const successor = state.FindBucket(bucket_.name);
  if (status.ok() && successor != nullptr && successor->lasting_id() == bucket_.lasting_id()) {
    // FLUSHDB on a cache's tablet names no key, so it can't be routed to the two tablets that a split has made.
    if (bucket_.cache.has_value() && job.commands.front().front() == "flushdb") {
      FailJob(call_, TabletSplitError(), /*in_doubt=*/false, routed);
      co_return false;
    }
    if (!successor->tablets.HasTabletsOf(bucket_.tablets)) {
      Bucket present = *successor;
      // A flush turns keyspace notifications off in `bucket_`, and they must stay off.
      present.key_events = bucket_.key_events;
      co_await RunInSuccessor(&call_, &present, routed);
      co_return false;
    }
    job.databases[0] = call_.DatabaseOf(*successor);
    co_return true;
  }
  FailJob(call_, status.ok() ? absl::NotFoundError("the bucket was dropped") : status, /*in_doubt=*/false, routed);
  co_return false;
}

Task<void> RunWave(DispatchCall* call, const Bucket* bucket, std::vector<RoutedJob>* jobs) {
  JobWave wave(*call, *bucket, *jobs, JobWave::Goal::kAllReplies);
  const Completion<bool> ended = wave.Run();
  co_await ended;
}

Task<std::vector<std::string>> FinishPipeline(DispatchCall* call, std::vector<RoutedJob>* jobs,
                                              const CommandPlaces* places) {
  std::vector<std::string> replies(places->size());
  RoutedJob rest{.route = {}, .job = {}, .follows_number = true};
  std::vector<size_t> of_rest;  // The position in the pipeline of each command of `rest`.
  for (size_t i = 0; i < places->size(); ++i) {
    RoutedJob& routed = (*jobs)[(*places)[i].first];
    const size_t place = (*places)[i].second;
    if (place >= routed.replies.size()) {
      HENGE_CHECK(routed.has_lost_number);
      rest.job.databases = routed.job.databases;
      rest.job.commands.push_back(std::move(routed.job.commands[place - routed.replies.size()]));
    } else if (!of_rest.empty() && place < routed.spent.size() &&
               FindKeyCommand(routed.spent[place][0])->role < Role::kWrite) {
      rest.job.commands.push_back(std::move(routed.spent[place]));
    } else {
      replies[i] = std::move(routed.replies[place]);
      continue;
    }
    of_rest.push_back(i);
  }
  if (of_rest.empty()) co_return replies;
  const RingPtr ring = call->core().ring;
  const Bucket* const present = FindDatabase(ring->state(), rest.job.databases[0].number);
  if (present != nullptr && present->typed) {
    co_await RunInSuccessor(call, present, &rest);
  } else {
    FailJob(*call, absl::NotFoundError("the bucket was dropped"), /*in_doubt=*/false, &rest);
  }
  for (size_t i = 0; i < of_rest.size(); ++i) replies[of_rest[i]] = std::move(rest.replies[i]);
  co_return replies;
}

Task<std::string> RunInParts(DispatchCall* call, const Bucket* bucket, const CommandSpec* spec, CommandWords words,
                             bool by_slot) {
  std::vector<CommandPart> parts = SplitCommand(by_slot ? Bucket() : *bucket, *spec, std::move(words));
  if (parts.empty()) co_return ErrorReply(WrongArity(spec->name));
  std::vector<std::string> replies;
  std::vector<std::string> errors;
  size_t bytes = 0;
  for (size_t next = 0; next < parts.size() && errors.empty();) {
    std::vector<RoutedJob> jobs;
    for (; next < parts.size() && jobs.size() < kWaveCommandsMax; ++next) {
      if (by_slot) parts[next].route = RouteOf(*bucket, parts[next].words[1]);
      jobs.push_back({parts[next].route, call->JobIn(*bucket)});
      jobs.back().Add(*spec, std::move(parts[next].words));
    }
    co_await RunWave(call, bucket, &jobs);
    for (RoutedJob& job : jobs) {
      std::string& reply = job.replies.front();
      // The size limits of a job are meant for each hash slot, but this part held the keys of a whole tablet (T56). If
      // the sequencer has refused the part, it had no effect, and is retried slot by slot.
      const bool was_refused = reply.starts_with("-ERR") && call->reply().status.ok() && !job.spent.empty();
      if (was_refused && !by_slot && bucket->tablets.is_ranged())
        reply = co_await RunInParts(call, bucket, spec, std::move(job.spent.front()), /*by_slot=*/true);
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
