#include "coordinator/dispatch/command_run.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/dispatch/blocking_run.h"
#include "coordinator/dispatch/command_routes.h"
#include "coordinator/dispatch/database_commands.h"
#include "coordinator/dispatch/function_commands.h"
#include "coordinator/dispatch/job_waves.h"
#include "core/base/check.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/tablets/split_changes.h"
#include "redis/reply_writer.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace {

const CommandSpec* SpecOfWords(const CommandWords& words) {
  return words.empty() ? nullptr : FindKeyCommand(words.front());
}

bool Blocks(const CommandWords& words) {
  const CommandSpec* const spec = SpecOfWords(words);
  return spec != nullptr && spec->Blocks(words);
}

bool IsDatabaseNumber(int number) { return number >= 0 && number < kRedisDatabases; }

std::string JobTooLarge(size_t bytes, size_t bytes_max) {
  return ErrorReply(absl::StrCat("ERR the command or transaction has ", bytes, " bytes, the limit is ", bytes_max));
}

}  // namespace

const Bucket* BucketOfRequest(const CommandRequest& request, const ClusterState& state) {
  return request.bucket.empty() ? FindDatabase(state, request.database) : state.FindBucket(request.bucket);
}

CommandRun::CommandRun(DispatchCore& core, const CommandRights& rights, CommandRequest request, Duration waited)
    : call_(core, rights, request, waited), request_(std::move(request)) {}

Task<CommandReply> CommandRun::Run() {
  std::vector<CommandWords>& commands = request_.commands;
  if (request_.transaction) {
    while (next() == 0) {
      FindBucket();
      co_await RunTransaction();
    }
    co_return std::move(call_.reply());
  }
  if (commands.empty()) commands.emplace_back();
  while (next() < commands.size() && reply_bytes_ < kRequestReplyBytesMax && !wait_failed_) {
    // The request ends before a blocking command, so that the wait doesn't hold back the earlier replies. The caller
    // sends the remaining commands as a new request.
    if (next() > 0 && Blocks(commands[next()])) break;
    FindBucket();
    const RoutedList plain = PlainCommands();
    if (plain.empty()) {
      co_await RunAlone();
    } else if (std::ranges::count(plain, plain.front().route, &Routed::route) == std::ssize(plain)) {
      co_await RunInOneJob(plain);
    } else {
      co_await RunInWave(plain);
    }
  }
  for (size_t i = next(); i < commands.size(); ++i) call_.reply().rest.push_back(std::move(commands[i]));
  co_return std::move(call_.reply());
}

void CommandRun::Answer(std::string reply) {
  reply_bytes_ += reply.size();
  call_.reply().replies.push_back(std::move(reply));
}

void CommandRun::AnswerAll(std::vector<std::string> replies) {
  if (next() > 0) {
    for (std::string& reply : replies) Answer(std::move(reply));
    return;
  }
  for (const std::string& reply : replies) reply_bytes_ += reply.size();
  call_.reply().replies = std::move(replies);
}

void CommandRun::FindBucket() {
  if (ring_ == call_.core().ring) return;
  ring_ = call_.core().ring;
  bucket_ = BucketOfRequest(request_, ring_->state());
  if (bucket_ != nullptr && !bucket_->typed && !bucket_->linearizable()) bucket_ = nullptr;
}

Task<absl::Status> CommandRun::OpenBucket() {
  if (bucket_ != nullptr) co_return absl::OkStatus();
  if (!request_.bucket.empty()) {
    if (ring_->state().FindBucket(request_.bucket) == nullptr) {
      // The error may only suggest a bucket in which the client has a role.
      ClusterState shown;
      for (const Bucket& other : ring_->state().buckets) {
        if (call_.rights().RoleIn(other.name) != Role::kNone) shown.buckets.push_back(other);
      }
      co_return NoSuchBucket(shown, request_.bucket);
    }
    co_return absl::InvalidArgumentError(
        absl::StrCat("commands need a typed or a linearizable bucket, and '", request_.bucket,
                     "' is versioned: use one from 'henge bucket create NAME --kind typed'"));
  }
  if (!IsDatabaseNumber(request_.database)) co_return absl::InvalidArgumentError("DB index is out of range");
  absl::Status opened = co_await call_.OpenDatabase(request_.database);
  FindBucket();
  co_return opened;
}

size_t CommandRun::JobBytesMax() const {
  const bool is_stored = bucket_ == nullptr || (bucket_->typed && !bucket_->cache.has_value());
  return is_stored && ring_->state().level >= kLevelOfLargeKeys ? kLongJobBytesMax : kJobBytesMax;
}

std::optional<std::string> CommandRun::Denial(std::string_view command, Role role) {
  const std::string name = request_.bucket.empty() ? DatabaseName(ring_->state(), request_.database) : request_.bucket;
  const absl::Status allowed = call_.rights().Check({command, std::max(role, Role::kRead), name});
  return allowed.ok() ? std::nullopt : std::optional(call_.Fail(allowed));
}

std::optional<std::string> CommandRun::Refusal(const CommandSpec* spec, const CommandWords& words) {
  if (words.empty()) return call_.Fail(absl::InvalidArgumentError("it is empty: give its name"));
  if (const std::optional<std::string> wrong = CheckWords(spec, words); wrong.has_value()) return ErrorReply(*wrong);
  if (const size_t bytes = BytesOfWords(words); bytes > JobBytesMax()) return JobTooLarge(bytes, JobBytesMax());
  return Denial(spec->name, spec->role);
}

CommandRun::RoutedList CommandRun::PlainCommands() {
  RoutedList plain;
  if (bucket_ == nullptr || bucket_->linearizable()) return plain;
  // The role is capped at kWrite, which leaves out the commands for administrators. They go through RunAlone(), whose
  // check of the rights writes the audit log.
  const Role role = std::min(call_.rights().RoleIn(bucket_->name), Role::kWrite);
  plain.reserve(std::min(request_.commands.size() - next(), kWaveCommandsMax));
  std::vector<std::string_view>& keys = call_.core().keys;
  keys.clear();
  size_t bytes = 0;
  bool one_route = true;
  // Commands that go to several partitions at once keep all their replies in memory together, so their number is
  // limited. The limit is waived for reads in a bucket with few partitions: reads can stop early, and run again later.
  bool may_stop_early = bucket_->tablets.size() <= kWaveCommandsMax;
  size_t long_replies = 0;
  for (size_t i = next(); i < request_.commands.size(); ++i) {
    const CommandWords& words = request_.commands[i];
    const CommandSpec* spec = SpecOfWords(words);
    if (spec == nullptr || std::max(spec->role, Role::kRead) > role || CheckWords(spec, words).has_value()) break;
    bytes += BytesOfWords(words);
    if (bytes > kSharedJobBytesMax || FindDatabaseCommand(*spec) != nullptr || spec->Blocks(words)) break;
    if (LacksLibrary(*spec, words) || spec->name == "swapdb") break;
    if (!bucket_->tablets.is_together()) {
      keys.clear();
      AppendKeys(*spec, words, &keys);
      if (keys.empty()) break;
    }
    const std::optional<std::string_view> route = SharedRoute(*bucket_, keys);
    if (!route.has_value()) break;
    one_route = one_route && (plain.empty() || *route == plain.front().route);
    may_stop_early = may_stop_early && OnlyReads({spec, *route});
    if (!bucket_->tablets.is_ranged() || !HasShortReply(*spec, words)) ++long_replies;
    if (!one_route && !may_stop_early && long_replies > kWaveCommandsMax) break;
    plain.push_back({spec, *route});
  }
  return plain;
}

Task<void> CommandRun::RunInOneJob(std::span<const Routed> commands) {
  HENGE_CHECK(bucket_ != nullptr && !commands.empty());
  RoutedJob routed{std::string(commands.front().route), call_.JobIn(*bucket_)};
  routed.job.commands.reserve(commands.size());
  for (size_t i = 0; i < commands.size(); ++i) routed.Add(*commands[i].spec, std::move(request_.commands[next() + i]));
  routed.job.is_long = commands.size() == 1 && BytesOfWords(routed.job.commands.front()) > kJobBytesMax;
  JobWave wave(call_, *bucket_, {&routed, 1}, JobWave::Goal::kFirstReplies);
  const Completion<bool> ended = wave.Run();
  co_await ended;
  AnswerAll(std::move(routed.replies));
  call_.reply().spent = std::move(routed.spent);
  std::ranges::move(routed.job.commands, request_.commands.begin() + static_cast<std::ptrdiff_t>(next()));
}

Task<void> CommandRun::RunInWave(std::span<const Routed> commands) {
  std::vector<RoutedJob> jobs;
  CommandPlaces places;
  const bool may_stop_early = commands.size() > kWaveCommandsMax && std::ranges::all_of(commands, OnlyReads);
  jobs.reserve(std::min(commands.size(), bucket_->tablets.size()));
  places.reserve(commands.size());
  for (size_t i = 0; i < commands.size(); ++i) {
    auto job = std::ranges::find(jobs, commands[i].route, &RoutedJob::route);
    if (job == jobs.end()) job = jobs.insert(job, {std::string(commands[i].route), call_.JobIn(*bucket_)});
    job->follows_number = request_.bucket.empty();
    places.emplace_back(job - jobs.begin(), job->job.commands.size());
    CommandWords& words = request_.commands[next() + i];
    job->Add(*commands[i].spec, may_stop_early ? CommandWords(words) : std::move(words));
  }
  JobWave wave(call_, *bucket_, jobs, may_stop_early ? JobWave::Goal::kFirstReplies : JobWave::Goal::kAllReplies);
  const Completion<bool> ended = wave.Run();
  co_await ended;
  if (std::ranges::any_of(jobs, &RoutedJob::has_lost_number))
    co_return AnswerAll(co_await FinishPipeline(&call_, &jobs, &places));
  call_.reply().replies.reserve(request_.commands.size());
  for (const auto& [job, place] : places) {
    if (place >= jobs[job].replies.size()) break;
    Answer(std::move(jobs[job].replies[place]));
  }
}

Task<void> CommandRun::RunBlocking(Routed command) {
  if (!bucket_->typed) co_return Answer(ErrorReply("ERR a linearizable bucket holds only strings: use a typed bucket"));
  RoutedJob routed{std::string(command.route), call_.JobIn(*bucket_)};
  routed.Add(*command.spec, CommandWords(request_.commands[next()]));
  BlockingRun run(call_, *bucket_, std::move(routed), request_.wait);
  if (!blocked_.has_value()) blocked_.emplace().begun = call_.core().env.clock.Now();
  std::optional<std::string> reply = co_await run.Run(&*blocked_);
  if (!reply.has_value()) co_return;  // The command has no reply yet, so Run() retries it.
  Answer(*std::move(reply));
  wait_failed_ = !call_.reply().status.ok();
}

Task<void> CommandRun::AwaitResumption(const Bucket* paused) {
  const CommandJob job = call_.JobIn(*paused);
  const absl::Status resumed = co_await call_.AwaitSuccessor(&job);
  if (!resumed.ok()) Answer(call_.Fail(resumed));
}

// Runs a command on all keys of a database. Such a command reads the stores directly, so no sequencer makes it wait
// while the bucket is replaced or a tablet splits. The command only reads or deletes, so it can safely run again if
// such a change has made it fail.
Task<void> CommandRun::RunOnDatabase(DatabaseCommand command) {
  HENGE_CHECK(bucket_ != nullptr);
  const Bucket* paused = IsPaused(ring_->state(), bucket_->id) ? bucket_ : nullptr;
  if (const Bucket* const splitting = FindSplittingBucket(ring_->state()); splitting != nullptr && paused == nullptr) {
    const bool meets_others = SpecOfWords(request_.commands[next()])->name == "flushall";
    if (meets_others && IsPaused(ring_->state(), splitting->id)) paused = splitting;
  }
  if (paused != nullptr) {
    co_await AwaitResumption(paused);
    co_return;
  }
  if (!Allows(bucket_->role, BucketUse::kRead)) co_return Answer(ErrorReply(SiteRefusal(ring_->state(), *bucket_)));
  const absl::Status status = call_.reply().status;
  const bool in_doubt = call_.reply().in_doubt;
  std::string reply = co_await command(&call_, bucket_, &request_.commands[next()]);
  const ClusterState& state = call_.core().ring->state();
  const auto has_given_way = [&state](const Bucket& one) {
    return HasGivenWay(state, one.id, one.name) || HasSplitSince(state, one);
  };
  if (!reply.starts_with('-') || ring_ == call_.core().ring ||
      std::ranges::none_of(ring_->state().buckets, has_given_way))
    co_return Answer(std::move(reply));
  call_.reply().status = status;
  call_.reply().in_doubt = in_doubt;
}

Task<void> CommandRun::RunAlone() {
  CommandWords& words = request_.commands[next()];
  const CommandSpec* spec = SpecOfWords(words);
  if (std::optional<std::string> refusal = Refusal(spec, words); refusal.has_value())
    co_return Answer(*std::move(refusal));
  if (bucket_ == nullptr) {
    // Run() checks the client's rights again afterwards: the database's bucket may turn out to have another name than
    // assumed, and roles are granted by name.
    const absl::Status opened = co_await OpenBucket();
    if (!opened.ok()) Answer(call_.Fail(opened));
    co_return;
  }
  if (spec->name == "function") co_return Answer(co_await RunFunctionCommand(&call_, &words));
  if (spec->name == "swapdb") co_return Answer(co_await SwapDatabases(&call_, &words));
  if (LacksLibrary(*spec, words)) {
    std::optional<std::string> error =
        co_await AddLibraries(&call_, std::span(request_.commands).subspan(next()), kSharedJobBytesMax);
    if (error.has_value()) Answer(*std::move(error));
    co_return;
  }
  std::vector<std::string_view> keys;
  AppendKeys(*spec, words, &keys);
  const std::optional<std::string_view> route = SharedRoute(*bucket_, keys);
  if (const DatabaseCommand command = FindDatabaseCommand(*spec); command != nullptr) {
    co_await RunOnDatabase(command);
  } else if (route.has_value() && spec->Blocks(words)) {
    const Routed blocking{spec, *route};
    co_await RunBlocking(blocking);
  } else if (route.has_value()) {
    const Routed only{spec, *route};
    co_await RunInOneJob(std::span(&only, 1));
  } else if (IsPaused(ring_->state(), bucket_->id)) {
    // All parts of a multi-key command must run in the same bucket. A paused bucket may be losing its database number
    // to a SWAPDB, so the command waits for the end of the pause before it starts (T63).
    co_await AwaitResumption(bucket_);
  } else if (spec->Has(CommandSpec::kSplits)) {
    Answer(co_await RunInParts(&call_, bucket_, spec, std::move(words)));
  } else {
    Answer(CrossSlotReply(*bucket_));
  }
}

// Runs the request as one transaction. If the transaction selects another database, the sequencer checks the client's
// role in that database.
Task<void> CommandRun::RunTransaction() {
  if (std::optional<std::string> denial = Denial("exec", Role::kRead); denial.has_value())
    co_return Answer(*std::move(denial));
  const absl::Status opened = co_await OpenBucket();
  if (!opened.ok()) co_return Answer(call_.Fail(opened));
  std::optional<std::string> error = co_await AddLibraries(&call_, request_.commands, JobBytesMax());
  if (error.has_value()) co_return Answer(*std::move(error));
  RoutedJob routed{.job = call_.JobIn(*bucket_)};
  std::vector<std::string_view> keys;
  size_t bytes = 0;
  bool selects = false;
  for (const CommandWords& words : request_.commands) {
    const CommandSpec* spec = SpecOfWords(words);
    const bool elsewhere = selects && spec != nullptr && !CheckWords(spec, words).has_value();
    std::optional<std::string> refusal = elsewhere ? std::nullopt : Refusal(spec, words);
    if (refusal.has_value()) co_return Answer(*std::move(refusal));
    selects = selects || spec->name == "select";
    routed.writes = routed.writes || spec->role >= Role::kWrite;
    bytes += BytesOfWords(words);
    AppendKeys(*spec, words, &keys);
  }
  for (KeyVersion& watched : request_.watched) {
    if (!request_.bucket.empty() || !IsDatabaseNumber(watched.database))
      watched.database = routed.job.databases.front().number;
    bytes += sizeof(KeyVersion) + watched.key.size();
    keys.emplace_back(watched.key);
  }
  if (bytes > JobBytesMax()) co_return Answer(JobTooLarge(bytes, JobBytesMax()));
  const std::optional<std::string_view> route = SharedRoute(*bucket_, keys);
  if (!route.has_value()) co_return Answer(CrossSlotReply(*bucket_));
  routed.route = *route;
  routed.shares_read = false;
  routed.job.commands = std::move(request_.commands);
  routed.job.transaction = true;
  routed.job.is_long = bytes > kJobBytesMax;
  routed.job.watched = std::move(request_.watched);
  JobWave wave(call_, *bucket_, {&routed, 1}, JobWave::Goal::kFirstReplies);
  const Completion<bool> ended = wave.Run();
  co_await ended;
  if (!routed.replies.empty()) co_return Answer(std::move(routed.replies.front()));
  request_.commands = std::move(routed.job.commands);
  request_.watched = std::move(routed.job.watched);
}

}  // namespace henge
