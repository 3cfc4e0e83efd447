#include "coordinator/dispatch/command_dispatcher.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "coordinator/dispatch/command_run.h"
#include "coordinator/dispatch/job_sending.h"
#include "coordinator/dispatch/range_loop.h"
#include "coordinator/dispatch/read_batcher.h"
#include "coordinator/dispatch/typed_range.h"
#include "coordinator/replies.h"
#include "coordinator/typed/typed_items.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/client_wait.h"

namespace henge {
namespace {

// Returns the request that carries an SDK operation's commands to the sequencer. The request keeps the operation's id
// and key, by which the sequencer recognizes a retry.
ClientRequest EnvelopeOfOperation(const ClientRequest& request, const Bucket& bucket, const RecordKey& route) {
  const bool mutates = IsMutation(request.op);
  return {.op = mutates ? ClientOp::kCommand : ClientOp::kQuery,
          .bucket = request.bucket,
          .key = route.key.substr(0, bucket.tablets.is_ranged() ? kKeyBytesMax : SIZE_MAX),
          .op_id = mutates ? request.op_id : OpId(),
          .retry = request.retry,
          .consistency = request.consistency,
          .patient = request.patient,
          .valid_until = request.valid_until,
          .retry_age = request.retry_age,
          .repeatable = !mutates,
          .client = request.client};
}

// Returns the error for a request that the dispatcher has taken, although its bucket is no typed one.
absl::Status WrongBucketError(const ClientRequest& request, const ClusterState& state) {
  if (!HasItems(request.op)) return absl::NotFoundError("the bucket was dropped");
  const Bucket* const bucket = state.FindBucket(request.bucket);
  return bucket == nullptr ? NoSuchBucket(state, request.bucket) : NeedsTypedBucket(request, *bucket);
}

// Returns the error for an operation that only a long job could run.
absl::Status TooLargeError(const ClientRequest& request) {
  if (HasItems(request.op)) return PresentValuesTooLarge();
  return absl::FailedPreconditionError("the string has over 16 MiB: read it with GETRANGE");
}

// Makes the client's reply from the `replies` to its job. It drops a delay that the sequencer has asked for, which an
// SDK would mistake for a sign of overload.
void AnswerClient(const ClientRequest& request, const OperationPlace& place, const std::vector<std::string>& replies,
                  bool exclusive, ClientReply* answer) {
  if (!HasItems(request.op)) return AnswerOperation(request, place, replies, answer);
  answer->facts.partial = !exclusive;
  answer->facts.snapshot = exclusive && request.op == ClientOp::kGetMany;
  AnswerItems(request, place, replies, answer);
}

}  // namespace

PartitionId FirstPartitionOf(const CommandRequest& request, const ClusterState& state) {
  const Bucket* bucket = BucketOfRequest(request, state);
  if (bucket != nullptr && bucket->tablets.is_together()) return bucket->tablets[0].partition;
  if (request.commands.empty() || request.commands.front().empty()) return PartitionId(0);
  const CommandWords& words = request.commands.front();
  const CommandSpec* spec = FindKeyCommand(words.front());
  std::vector<std::string_view> keys;
  if (!CheckWords(spec, words).has_value()) AppendKeys(*spec, words, &keys);
  const PartitionId slot = keys.empty() ? PartitionId(0) : PartitionOf(keys.front());
  return bucket == nullptr ? slot : bucket->tablets.PartitionOfSlot(slot.value());
}

CommandDispatcher::CommandDispatcher(CoordinatorOptions options, ShardEnvironment environment, CommandCluster& cluster,
                                     RingPtr ring)
    : core_{.options = options, .env = environment, .cluster = cluster},
      reads_(std::make_unique<ReadBatcher>(core_, requests_, std::bind_front(&CommandDispatcher::Serve, this))) {
  UpdateRing(std::move(ring));
}

CommandDispatcher::~CommandDispatcher() = default;

void CommandDispatcher::UpdateRing(RingPtr ring) {
  const RingPtr before = std::exchange(core_.ring, std::move(ring));
  for (const Bucket& bucket : core_.ring->state().buckets) {
    const Bucket* const former = before == nullptr ? nullptr : before->state().FindBucket(bucket.name);
    const bool may_be_converted =
        former != nullptr ? bucket.IsConvertedSince(*former) : bucket.conversions > 0 || bucket.tablets.is_per_slot();
    if (may_be_converted && bucket.first_id != BucketId()) converted_at_[bucket.lasting_id()] = core_.env.clock.Now();
    for (const Tablet& tablet : bucket.tablets.former()) {
      if (former == nullptr || !former->tablets.IsFormer(tablet.partition))
        split_at_[tablet.partition] = core_.env.clock.Now();
    }
  }
  any_typed_ = std::ranges::any_of(core_.ring->state().buckets, &Bucket::typed);
}

void CommandDispatcher::Drain(Closure idle) {
  core_.draining = true;
  for (const auto& [number, wait] : core_.waits) wait->Stop(ClientWait::Reason::kDraining);
  requests_.Close(std::move(idle));
}

void CommandDispatcher::Handle(CommandRequest request, std::unique_ptr<const CommandRights> rights, Duration waited,
                               ReplyFn reply) {
  if (core_.draining) {
    DispatchCall call(core_, *rights, request, waited);
    const size_t replies = request.transaction ? 1 : std::max<size_t>(request.commands.size(), 1);
    call.reply().replies.assign(replies, call.Fail(DrainingError()));
    return reply(std::move(call.reply()));
  }
  ArrivedRequest arrived{std::move(request), std::move(rights), waited, std::move(reply)};
  if (!reads_->TryToAdd(&arrived)) requests_.Spawn(Serve(std::move(arrived)));
}

Task<void> CommandDispatcher::Serve(ArrivedRequest arrived) {
  CommandRun run(core_, *arrived.rights, std::move(arrived.request), arrived.waited);
  CommandReply result = co_await run.Run();
  arrived.reply(std::move(result));
}

bool CommandDispatcher::Takes(const ClientRequest& request) const {
  return HasItems(request.op) || IsRangeOp(request.op) || IsTyped(request.bucket);
}

bool CommandDispatcher::IsTyped(const std::string& bucket) const {
  const Bucket* found = any_typed_ ? core_.ring->state().FindBucket(bucket) : nullptr;
  return found != nullptr && found->typed;
}

void CommandDispatcher::HandleRange(RangeQuery query, Coordinator::RangeDone done) {
  if (core_.draining) return done({DrainingError()});
  requests_.Spawn(ServeRange(std::move(query), std::move(done)));
}

Task<void> CommandDispatcher::ServeRange(RangeQuery query, Coordinator::RangeDone done) {
  RangeResult page = co_await RunTypedRange(&core_, std::move(query));
  done(std::move(page));
}

void CommandDispatcher::HandleOperation(ClientRequest request, Duration waited, Coordinator::ReplyFn reply) {
  if (core_.draining) return reply(Refused(request, DrainingError()));
  requests_.Spawn(ServeOperation(std::move(request), waited, std::move(reply)));
}

ClientReply CommandDispatcher::Refused(const ClientRequest& request, absl::Status why) const {
  ClientReply reply{.status = std::move(why), .outcome = MutationOutcome::kNotApplied};
  reply.facts = {.state_version = core_.ring->version(), .coordinator = core_.options.self};
  reply.facts.typed = !(HasItems(request.op) || IsRangeOp(request.op)) || IsTyped(request.bucket);
  if (request.retry && IsMutation(request.op)) NoteEarlierAttempt(&reply);
  return reply;
}

// Returns true if `request` retries a write whose earlier attempt may have run before the bucket's keys were moved to
// other partitions. Only the key's former partition knew that attempt's outcome, so the retry must not run.
bool CommandDispatcher::MayHaveRunBeforeConversion(const ClientRequest& request, const Bucket& bucket) const {
  const auto converted = converted_at_.find(bucket.lasting_id());
  return converted != converted_at_.end() && MayHaveRunBy(request, converted->second);
}

bool CommandDispatcher::MayHaveRunBy(const ClientRequest& request, MonotonicTime time) const {
  if (!request.retry || !IsMutation(request.op)) return false;
  const Duration age = request.retry_age == Duration{0} ? core_.options.budget_max : request.retry_age;
  return core_.env.clock.Now() - age <= time;
}

std::vector<RecordKey> CommandDispatcher::RoutesOf(const ClientRequest& request, const Bucket& bucket) const {
  std::vector<RecordKey> routes;
  for (const Tablet& tablet : request.retry ? bucket.tablets.former() : std::span<const Tablet>()) {
    if (tablet.HasSlot(PartitionOf(request.key).value()) && MayHaveRunBy(request, split_at_.at(tablet.partition)))
      routes.push_back(KeyInTablet(tablet.partition, bucket.id, request.key));
  }
  routes.push_back(StoredKey(bucket, request.key));
  return routes;
}

Task<void> CommandDispatcher::ServeOperation(ClientRequest request, Duration waited, Coordinator::ReplyFn reply) {
  const MonotonicTime deadline = CommandDeadline(core_, request.budget, waited);
  if (IsRangeOp(request.op)) {
    ClientReply progress = co_await RunRangeLoop(&core_, std::move(request), deadline);
    co_return reply(std::move(progress));
  }
  std::optional<ClientReply> answer;
  while (!answer.has_value()) answer = co_await TryOperation(&request, deadline, std::exchange(waited, Duration{0}));
  reply(*std::move(answer));
}

Task<std::optional<ClientReply>> CommandDispatcher::TryOperation(const ClientRequest* asked, MonotonicTime deadline,
                                                                 Duration waited) {
  const ClientRequest& request = *asked;
  const RingPtr ring = core_.ring;
  if (!IsTyped(request.bucket)) co_return Refused(request, WrongBucketError(request, ring->state()));
  const auto wall_ms = [this] { return core_.env.clock.WallNow().time_since_epoch().count(); };
  OperationPlace place = PlaceOfKey(*ring, *ring->state().FindBucket(request.bucket), request.key, wall_ms());
  if (MayHaveRunBeforeConversion(request, place.bucket)) {
    co_return Refused(request, absl::UnknownError("the bucket was converted since an earlier attempt: read the key"));
  }
  uint32_t failed_item = 0;
  absl::StatusOr<CommandJob> job =
      HasItems(request.op) ? JobOfItems(request, place, &failed_item) : JobOfOperation(request, place);
  if (!job.ok()) {
    ClientReply refusal = Refused(request, job.status());
    refusal.failed_item = failed_item;
    co_return refusal;
  }
  const std::vector<RecordKey> routes = RoutesOf(request, place.bucket);
  size_t route = 0;
  std::vector<std::string> replies;
  SequencedReply answer;
  bool exclusive = false;
  // A get consists of several commands, and a sequencer may answer only some of them. The loop sends the rest again.
  for (bool more = true; more;) {
    const ClientRequest envelope = EnvelopeOfOperation(request, place.bucket, routes[route]);
    answer = co_await SendJob(&core_, &envelope, &*job, deadline, std::exchange(waited, Duration{0}));
    absl::StatusOr<JobResult> result = ResultOfJob(*job, &answer);
    if (!result.ok()) break;
    if (result->need == JobResult::Need::kSuccessor) {
      if (++route < routes.size()) continue;
      const auto may_wait = [this, deadline] { return core_.env.clock.Now() < deadline; };
      Task<absl::Status> waiting = AwaitEndOfPause(&core_, &*job, may_wait);
      absl::Status resumed = co_await waiting;
      if (resumed.ok()) co_return std::nullopt;
      co_return Refused(request, std::move(resumed));
    }
    if (result->need == JobResult::Need::kLongJob) co_return Refused(request, TooLargeError(request));
    exclusive = result->exclusive;
    if (result->replies.empty()) break;
    job->commands.erase(job->commands.begin(), job->commands.begin() + std::ssize(result->replies));
    std::ranges::move(result->replies, std::back_inserter(replies));
    more = !job->transaction && !job->commands.empty();
  }
  place.now_ms = wall_ms();
  if (!answer.status.ok() && request.retry && IsMutation(request.op)) NoteEarlierAttempt(&answer);
  answer.facts.typed = true;
  if (answer.status.ok()) AnswerClient(request, place, replies, exclusive, &answer);
  co_return std::move(static_cast<ClientReply&>(answer));
}

}  // namespace henge
