#include "coordinator/dispatch/read_batcher.h"

#include <algorithm>
#include <utility>

#include "coordinator/dispatch/command_routes.h"
#include "coordinator/dispatch/command_run.h"
#include "coordinator/dispatch/job_sending.h"
#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/model/messages/key_events.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// Maximum size of a batched read. Its words are copied into the job, and a larger read gains nothing from batching.
constexpr size_t kBatchedReadBytesMax = 1024;

// Returns the command's spec if the request is one valid read that may run twice, or else null. A client with its own
// budget is excluded, since it may lack the time for a second run.
const CommandSpec* SpecOfSingleRead(const CommandRequest& request) {
  if (request.commands.size() != 1 || request.transaction || request.no_touch || request.budget != Duration{0})
    return nullptr;
  const CommandWords& words = request.commands.front();
  const CommandSpec* const spec = words.empty() ? nullptr : FindKeyCommand(words.front());
  if (spec == nullptr || spec->role != Role::kRead || CheckWords(spec, words).has_value()) return nullptr;
  return spec->SharesRead(words) && BytesOfWords(words) <= kBatchedReadBytesMax ? spec : nullptr;
}

Task<void> RunAndTell(Task<void> task, Completion<bool> ended) {
  co_await task;
  ended.Set(true);
}

}  // namespace

bool ReadBatcher::TryToAdd(ArrivedRequest* arrived) {
  if (paused_until_.has_value() && core_.env.clock.Now() < *paused_until_) return false;
  paused_until_.reset();
  const CommandRequest& request = arrived->request;
  const CommandSpec* const spec = SpecOfSingleRead(request);
  if (spec == nullptr) return false;
  const Bucket* const bucket = BucketOfRequest(request, core_.ring->state());
  if (bucket == nullptr || !bucket->typed || arrived->rights->RoleIn(bucket->name) < Role::kRead) return false;
  // A batched read may run twice. If the bucket publishes "keymiss" events, a read of a missing key would then publish
  // two.
  if ((bucket->key_events & KeyEventBit('m')) != 0) return false;
  core_.keys.clear();
  AppendKeys(*spec, request.commands.front(), &core_.keys);
  const std::optional<std::string_view> route = SharedRoute(*bucket, core_.keys);
  if (core_.keys.empty() || !route.has_value()) return false;

  const uint64_t key_hash = Hash64(core_.keys.front());
  const Destination destination(bucket->id.value(), *route, request.protocol);
  const auto open = open_.find(destination);
  if (open == open_.end()) {
    Batch batch{destination, core_.ring, bucket};
    batch.reads.push_back({std::move(*arrived), spec, key_hash});
    requests_.Spawn(Serve(std::move(batch)));
    return true;
  }
  // The batch is routed by the cluster state that its first read saw. A later read may depend on a newer state, and
  // then can't join.
  if (open->second->ring != core_.ring) return false;
  std::vector<Read>& reads = open->second->reads;
  // A second read of the same key doesn't join the batch. Outside a batch, the coordinator runs identical reads of a
  // hot key only once, which is even cheaper.
  if (std::ranges::find(reads, key_hash, &Read::key_hash) != reads.end()) return false;
  reads.reserve(kReadsMax);
  reads.push_back({std::move(*arrived), spec, key_hash});
  if (reads.size() == kReadsMax) open_.erase(open);
  return true;
}

Task<void> ReadBatcher::Serve(Batch batch) {
  open_.emplace(batch.destination, &batch);
  Completion<bool> turn_ended;
  core_.env.executor.AtTurnEnd(TurnPhase::kRead, [turn_ended]() mutable { turn_ended.Set(true); });
  co_await turn_ended;
  if (batch.reads.size() < kReadsMax) open_.erase(batch.destination);

  if (batch.reads.size() == 1) {
    Task<void> serving = serve_alone_(std::move(batch.reads.front().arrived));
    co_await serving;
    co_return;
  }

  const MonotonicTime sent = core_.env.clock.Now();
  const Completion<std::optional<JobResult>> ended = Send(batch, sent);
  const CompleteAt late(core_.env.executor, ended, sent + kTimeout, std::nullopt);
  std::optional<JobResult> result = co_await ended;
  const MonotonicTime now = core_.env.clock.Now();
  size_t answered = 0;
  for (; result.has_value() && answered < result->replies.size(); ++answered) {
    CommandReply reply{.exclusive = result->exclusive};
    reply.replies.push_back(std::move(result->replies[answered]));
    Answer(batch, batch.reads[answered], std::move(reply), now);
  }
  if (answered < batch.reads.size()) paused_until_ = now + kPauseAfterFailure;
  // Reads that the batch has not answered run again individually. This task waits for them, so that a node that shuts
  // down answers them first.
  std::vector<Completion<bool>> ends(batch.reads.size() - answered);
  for (const Completion<bool>& end : ends)
    core_.jobs.Spawn(RunAndTell(serve_alone_(std::move(batch.reads[answered++].arrived)), end));
  for (const Completion<bool>& end : ends) co_await end;
}

Completion<std::optional<JobResult>> ReadBatcher::Send(const Batch& batch, MonotonicTime now) {
  const Bucket& bucket = *batch.bucket;
  HENGE_CHECK(!batch.reads.empty());
  const Duration waited = batch.reads.front().arrived.waited;
  auto call = std::make_shared<SequencedCall>();
  call->request.op = ClientOp::kQuery;
  call->request.bucket = bucket.name;
  call->request.key = std::get<std::string_view>(batch.destination);
  call->request.patient = true;
  call->job.databases = {{bucket.redis_db.value_or(-1), bucket.id, Role::kRead, bucket.key_events}};
  call->job.protocol = std::get<RespVersion>(batch.destination);
  call->job.commands.reserve(batch.reads.size());
  for (const Read& read : batch.reads) call->job.commands.push_back(read.arrived.request.commands.front());
  Completion<std::optional<JobResult>> ended;
  SendCall(core_, std::move(call), now + core_.options.budget_default, waited, [ended](SequencedCall& sent) mutable {
    absl::StatusOr<JobResult> result = ResultOfJob(sent.job, &sent.reply);
    ended.Set(result.ok() ? std::optional(*std::move(result)) : std::nullopt);
  });
  return ended;
}

void ReadBatcher::Answer(const Batch& batch, Read& read, CommandReply reply, MonotonicTime now) {
  std::vector<CommandWords>& commands = read.arrived.request.commands;
  core_.keys.clear();
  AppendKeys(*read.spec, commands.front(), &core_.keys);
  for (const std::string_view key : core_.keys) core_.hot_keys.Note(batch.bucket->name, key, now);
  reply.spent = std::move(commands);
  read.arrived.reply(std::move(reply));
}

}  // namespace henge
