#include "coordinator/coordinator.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/bounded_read.h"
#include "coordinator/coordinator_core.h"
#include "coordinator/fallbacks.h"
#include "coordinator/forward_round.h"
#include "coordinator/get_operation.h"
#include "coordinator/mutation_operation.h"
#include "coordinator/pacing/queue_limit.h"
#include "coordinator/pacing/shared_reads.h"
#include "coordinator/read_round.h"
#include "coordinator/replies.h"
#include "coordinator/request_checks.h"
#include "coordinator/sequenced_operation.h"
#include "core/base/check.h"
#include "core/base/release_level.h"
#include "core/model/messages/list_items.h"
#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"

namespace henge {
namespace {

size_t BytesOf(const ClientRequest& request) {
  return request.key.size() + request.value.size() + request.context.size() + request.expected.size();
}

Task<ClientReply> AtOnce(ClientReply reply) { co_return reply; }

// Run() and RunHere() only choose the next task. As coroutines they would allocate a frame for each request.
Task<ClientReply> RunHere(CorePtr core, ClientRequest&& request, CheckedRequest checked) {
  if (checked.as_fallback) ++core->figures.as_fallback;
  if (IsMutation(request.op)) return RunMutation(std::move(core), std::move(request), std::move(checked));
  return RunGet(std::move(core), std::move(checked));
}

// A forwarded mutation that ends without an answer has no quorum to tell. 0 would say that no replica was asked.
ClientReply WithQuorum(ClientReply reply, int quorum) {
  const bool in_doubt = reply.outcome == MutationOutcome::kUnknown;
  if (in_doubt && reply.facts.needed == 0) reply.facts.needed = static_cast<uint32_t>(quorum);
  return reply;
}

Task<ClientReply> RunForward(CorePtr core, ClientRequest request, CheckedRequest checked) {
  ++core->figures.forwarded;
  std::shared_ptr<ForwardRound> round =
      ForwardRound::Start(core, std::move(request), checked.key, checked.strict, checked.deadline);
  checked.as_fallback = true;
  for (;;) {
    const Completion<ForwardEnd> done = round->done();
    ForwardEnd end = co_await done;
    if (!end.here) co_return WithQuorum(std::move(end.reply), checked.quorum);
    ClientReply reply = co_await RunHere(core, round->RequestHere(), checked);
    std::optional<ClientReply> final = round->EndHere(std::move(reply));
    if (final.has_value()) co_return WithQuorum(*std::move(final), checked.quorum);
  }
}

// UNAVAILABLE, so that the sender asks another owner: in a move it may know a step later or earlier than this node.
absl::Status NoOwnerError(const CoordinatorCore& core) {
  return absl::UnavailableError(
      absl::StrCat("stale routing: this node is no owner of the key in cluster state version ",
                   core.ring->version().value(), "; refresh the ring and ask an owner"));
}

// P8: a peer names no time limit on a connection on which it has not heard this node's clock yet. The mutation may then
// be of any age.
bool LacksTimeLimit(const CoordinatorCore& core, const ClientRequest& request, const RecordKey& key, Via via) {
  return via != Via::kClient && !request.valid_until.has_value() &&
         core.ring->state().level >= kLevelOfReplacingWrites &&
         UndoesLaterWrites(request.op, ReplacesAll(request), core.ring->ConflictOf(key.bucket));
}

// Counts a write that leaves something to reap. Returns its refusal if such writes outrun the reaping. A reply that was
// held back would make the client take this node for a silent one.
std::optional<ClientReply> Throttle(CoordinatorCore& core, const ClientRequest& request, const RecordKey& key,
                                    MonotonicTime now) {
  WriteThrottle* const throttle = core.reaping == nullptr ? nullptr : core.reaping->ThrottleOf(key.bucket);
  if (throttle == nullptr || !IsMutation(request.op) || IsLockOp(request.op)) return std::nullopt;
  if (!core.ring->IsOwner(key.partition, core.options.self)) return std::nullopt;
  const Bucket* const bucket = core.ring->state().FindBucket(key.bucket);
  const bool expires = request.expires_at_ms != 0 || request.ttl_ms.value_or(bucket->ttl_ms) != 0;
  const bool deletes = request.op == ClientOp::kDelete || request.op == ClientOp::kDeleteIf;
  if (!deletes && !expires) return std::nullopt;
  const std::optional<Duration> retry_after = throttle->RetryAfter(1, now);
  if (!retry_after.has_value()) {
    throttle->Take(1, now);
    return std::nullopt;
  }
  ClientReply refusal = MakeReply(core, ThrottledError(), MutationOutcome::kNotApplied);
  refusal.retry_after_ms = std::chrono::ceil<std::chrono::milliseconds>(*retry_after).count();
  return refusal;
}

Task<ClientReply> Run(CorePtr core, ClientRequest&& request, Via via, MonotonicTime now, ReplyOutlet* outlet) {
  absl::StatusOr<CheckedRequest> checked = CheckRequest(request, *core->ring, core->options, now);
  if (!checked.ok()) return AtOnce(MakeReply(*core, checked.status(), MutationOutcome::kNotApplied));
  if (std::optional<ClientReply> refusal = Throttle(*core, request, checked->key, now))
    return AtOnce(*std::move(refusal));
  if (IsMutation(request.op) && request.op_id.IsNone()) {
    request.op_id = {core->env.random.Next64(), core->env.random.Next64()};
  }
  if (checked->linearizable) {
    HENGE_CHECK(core->sequencer != nullptr);
    return RunSequenced(std::move(core), std::move(request), *std::move(checked), via);
  }
  if (request.condition == KeyCondition::kAbsent) {
    absl::Status made = MakeWriteIfAbsent(*core->ring, *checked, &request);
    if (!made.ok()) return AtOnce(MakeReply(*core, std::move(made), MutationOutcome::kNotApplied));
  }
  if (request.replace && request.op == ClientOp::kPut && via == Via::kClient) {
    // An owner of the release before would take it for a blind put.
    absl::Status known = CheckFeature("a put with `replace`", kLevelOfReplacingWrites, core->ring->state().level);
    if (!known.ok()) return AtOnce(MakeReply(*core, std::move(known), MutationOutcome::kNotApplied));
  }
  if (LacksTimeLimit(*core, request, checked->key, via)) {
    return AtOnce(MakeReply(*core, absl::UnavailableError("the sender has not heard this node's clock yet: retry"),
                            MutationOutcome::kNotApplied));
  }
  if (LeavesToOtherOwners(*core, request, *checked, now)) {
    return AtOnce(MakeReply(*core, CutOffError(), MutationOutcome::kNotApplied));
  }
  if (!IsMutation(request.op)) checked->outlet = outlet;
  const bool owner = core->ring->IsOwner(checked->key.partition, core->options.self);
  // P37: an owner that takes no write is down to a sloppy one; another member coordinates it, if there is any.
  const bool refuses = owner && via == Via::kClient && IsMutation(request.op) && !checked->strict &&
                       core->hints != nullptr && core->ring->state().members.size() > 1 &&
                       !core->local.AdmitWrite(request.op == ClientOp::kDelete).ok();
  if (refuses) return RunForward(std::move(core), std::move(request), *std::move(checked));
  if (!owner) {
    if (via == Via::kClient && checked->outlet != nullptr) {
      return ForwardGetWithinBudget(std::move(core), std::move(request), *std::move(checked), RunForward);
    }
    if (via == Via::kClient) return RunForward(std::move(core), std::move(request), *std::move(checked));
    if (via == Via::kForwarded) return AtOnce(MakeReply(*core, NoOwnerError(*core), MutationOutcome::kNotApplied));
    if (checked->strict || core->hints == nullptr) {
      const char* why = checked->strict ? "a strict request needs an owner" : "this node keeps no hints";
      return AtOnce(MakeReply(*core, absl::UnavailableError(absl::StrCat("no fallback here: ", why)),
                              MutationOutcome::kNotApplied));
    }
    checked->as_fallback = true;
  }
  return RunHere(std::move(core), std::move(request), *std::move(checked));
}

void Count(const ClientReply& reply, CoordinatorFigures* figures) {
  if (!reply.values.empty()) figures->siblings_per_read.Observe(reply.values.size());
  if (reply.values.size() > 1) {
    ++figures->reads_with_siblings;
    figures->siblings_read += reply.values.size();
  }
  if (reply.status.ok()) return;
  figures->errors.Count(reply.status);
  if (absl::IsUnavailable(reply.status)) ++figures->quorum_failures;
  if (absl::IsDeadlineExceeded(reply.status)) ++figures->deadline_exceeded;
}

// The answer to the client is true of its whole call, not only of the attempt that came here. A peer that forwards a
// request judges by itself.
bool FollowsEarlierAttempt(const ClientRequest& request, Via via) {
  return via == Via::kClient && request.retry && IsMutation(request.op);
}

void EndJob(SequencedCall& call, Via via, JobDone& done) {
  if (FollowsEarlierAttempt(call.request, via)) NoteEarlierAttempt(&call.reply);
  done(call);
}

Coordinator::ReplyFn ForWholeCall(const ClientRequest& request, Via via, Coordinator::ReplyFn reply) {
  if (!FollowsEarlierAttempt(request, via)) return reply;
  return [reply = std::move(reply)](ClientReply answer) mutable {
    NoteEarlierAttempt(&answer);
    reply(std::move(answer));
  };
}

}  // namespace

class Coordinator::Impl {
 public:
  Impl(CoordinatorOptions options, ShardEnvironment environment, LocalReplica& local, RingPtr ring, LocalHints* hints)
      : core_(std::make_shared<CoordinatorCore>(options, environment, local, std::move(ring), hints)),
        queue_limit_({.most = options.in_flight_max}) {
    core_->scope = &scope_;
  }
  ~Impl() {
    core_->scope = nullptr;
    core_->reading.Stop();
    core_->forwarding.Stop();
    core_->reads_of_turn.clear();  // they hold the core
  }

  void Handle(ClientRequest&& request, Via via, ReplyFn reply, Duration waited, ReplyOutlet* outlet) {
    if (IsJobOp(request.op)) {
      return reply(NotBegun(absl::FailedPreconditionError(
          "a job must come in a list: the node that sent it runs an earlier release, and has an old cluster state")));
    }
    reply = ForWholeCall(request, via, std::move(reply));
    if (absl::Status begins = CheckBegins(request, via, waited); !begins.ok())
      return reply(NotBegun(std::move(begins)));
    const MonotonicTime now = core_->env.clock.Now();
    Admission::Ticket ticket = Admit(request, BytesOf(request), via, waited, now);
    if (!ticket.admitted()) return reply(Overloaded());
    Task<void> serving = request.op == ClientOp::kLock ? ServeLock(std::move(request), via, std::move(reply), now)
                                                       : Serve(std::move(request), via, std::move(reply),
                                                               std::move(ticket), begun_.Begin(), now, outlet);
    if (!scope_.Spawn(std::move(serving))) core_->env.tracer.Event(Severity::kError, "RequestDropped", {});
  }

  void HandleJob(SequencedCallPtr call, Via via, JobDone done, MonotonicTime now, Duration waited) {
    HENGE_CHECK(core_->sequencer != nullptr);
    ClientRequest& request = call->request;
    if (absl::Status begins = CheckBegins(request, via, waited); !begins.ok()) {
      call->reply = {NotBegun(std::move(begins))};
      return EndJob(*call, via, done);
    }
    // A blocked command was admitted and counted with its first job, and a key may be reserved for it.
    if (request.wait) {
      scope_.Spawn(ServeWaiter(std::move(call), via, std::move(done), now));
      return;
    }
    Admission::Ticket ticket = Admit(request, BytesOf(request) + call->job.Bytes(), via, waited, now);
    if (!ticket.admitted()) {
      call->reply = {Overloaded()};
      return EndJob(*call, via, done);
    }
    scope_.Spawn(ServeJob(std::move(call), via, std::move(done), std::move(ticket), now));
  }

  void HandleRange(RangeQuery&& query, PeerHandler& replicas, RangeDone done) {
    if (draining_) return done({absl::UnavailableError("this node is shutting down: ask another one")});
    const size_t bytes = query.prefix.size() + query.start.size() + query.end.size() + query.cursor.size();
    Admission::Ticket ticket = core_->admission.Enter(bytes, WaitingForMemory());
    if (!ticket.admitted()) return done({Overloaded().status});
    ++core_->figures.range_pages;
    core_->hedge_budget.OnRequest();
    scope_.Spawn(ServeRange(std::move(query), &replicas, std::move(done), std::move(ticket)));
  }

  void Drain(Closure idle) {
    draining_ = true;
    // They may wait for a client that reads nothing.
    for (ReadBudget* budget : {&core_->reading, &core_->forwarding}) {
      budget->Close(absl::UnavailableError("this node is shutting down: ask another one"));
    }
    scope_.Close(std::move(idle));
  }

  CoordinatorFigures figures() const {
    CoordinatorFigures figures = core_->figures;
    figures.in_flight = static_cast<uint64_t>(core_->admission.count());
    figures.in_flight_max = static_cast<uint64_t>(queue_limit_.limit());
    figures.memory_waits += core_->reading.waits() + core_->forwarding.waits();
    return figures;
  }

  CoordinatorCore& core() { return *core_; }

  void UpdateRing(RingPtr ring, Closure settled) {
    core_->ring = std::move(ring);
    if (!settled) return;
    settling_.push_back({begun_.EndAge(), std::move(settled)});
    TellSettled();
  }

 private:
  // A closure that waits for the end of all requests of an age and of earlier ones.
  struct Settling {
    uint64_t age;
    Closure settled;
  };

  // Takes what the request has waited from its budget; false if nothing is left.
  static bool Shorten(ClientRequest& request, Duration waited) {
    if (request.budget == Duration{0}) return true;
    request.budget -= waited;
    return request.budget > Duration{0};
  }

  absl::Status CheckBegins(ClientRequest& request, Via via, Duration waited) {
    if (draining_) return absl::UnavailableError("this node is shutting down: ask another one");
    if (via != Via::kClient || Shorten(request, waited)) return absl::OkStatus();
    ++core_->figures.deadline_exceeded;
    return absl::DeadlineExceededError("the request's time was over before this node began it");
  }

  // Counts the request if it is admitted.
  Admission::Ticket Admit(const ClientRequest& request, size_t bytes, Via via, Duration waited, MonotonicTime now) {
    if (via == Via::kClient && !MayCome(request, waited, now)) return Admission::Ticket::Refused();
    Admission::Ticket ticket = core_->admission.Enter(bytes, WaitingForMemory());
    if (!ticket.admitted()) return ticket;
    core_->figures.requests.Count(request.op);
    core_->hedge_budget.OnRequest();
    core_->retry_budget.OnRequest();
    return ticket;
  }

  // These requests take no place from others: one client that doesn't read its replies could take all.
  int WaitingForMemory() const { return static_cast<int>(core_->reading.waiting() + core_->forwarding.waiting()); }

  // Whether the queue before this shard is short enough for one more request.
  bool MayCome(const ClientRequest& request, Duration waited, MonotonicTime now) {
    const int in_flight = core_->admission.count() - WaitingForMemory();
    queue_limit_.Observe(waited, in_flight, now);
    return queue_limit_.Admits(IsMutation(request.op) ? QueueLimit::Work::kWrite : QueueLimit::Work::kRead, in_flight);
  }

  ClientReply NotBegun(absl::Status why) {
    core_->figures.errors.Count(why);
    return MakeReply(*core_, std::move(why), MutationOutcome::kNotApplied);
  }

  ClientReply Overloaded() {
    ++core_->figures.refused;
    ClientReply refused =
        NotBegun(absl::ResourceExhaustedError("this node has too many requests to do: retry after the delay"));
    const Duration pause = queue_limit_.Refuse(core_->env.random.Next64());
    refused.retry_after_ms = std::chrono::ceil<std::chrono::milliseconds>(pause).count();
    return refused;
  }

  std::optional<Completion<SharedReads::Share>> JoinEqualReads(uint64_t hash, SharedReads::Read read,
                                                               MonotonicTime now) {
    if (hash == 0) return std::nullopt;
    const Duration budget = read.request->budget == Duration{0} ? core_->options.budget_default : read.request->budget;
    return shared_.Join(hash, read, now, now + std::min(budget, core_->options.budget_max));
  }

  // Owns the place in the bounds for as long as the request is in flight. This object outlives it.
  Task<void> Serve(ClientRequest request, Via via, ReplyFn reply, [[maybe_unused]] Admission::Ticket ticket,
                   RequestAges::Token begun, MonotonicTime began_at, ReplyOutlet* outlet) {
    [[maybe_unused]] const RequestAges::Token age = core_->BeginAge();
    const SharedReads::Read question{&request};
    const uint64_t read = via == Via::kClient ? SharedReads::HashOf(question) : 0;
    const auto joined = JoinEqualReads(read, question, began_at);
    SharedReads::Share share;
    if (joined.has_value()) share = co_await *joined;
    if (share.reply != nullptr) ++core_->figures.shared_reads;
    // Its followers must not wait for a client that reads nothing.
    Task<ClientReply> running = share.reply != nullptr ? AtOnce(std::move(static_cast<ClientReply&>(*share.reply)))
                                                       : Run(core_, std::move(request), via, began_at,
                                                             share.followers.empty() ? outlet : nullptr);
    ClientReply result = co_await std::move(running);
    if (read != 0) shared_.End(read, std::move(share), result);
    core_->figures.durations.Observe(core_->env.clock.Now() - began_at);
    Count(result, &core_->figures);
    reply(std::move(result));
    begun.reset();
    TellSettled();
  }

  // As Serve.
  Task<void> ServeRange(RangeQuery query, PeerHandler* replicas, RangeDone done,
                        [[maybe_unused]] Admission::Ticket ticket) {
    RequestAges::Token begun = begun_.Begin();
    [[maybe_unused]] const RequestAges::Token age = core_->BeginAge();
    RangeResult result = co_await RunRange(core_, std::move(query), replicas);
    Count({.status = result.status}, &core_->figures);
    done(std::move(result));
    begun.reset();
    TellSettled();
  }

  // It may wait for seconds. So it holds up no move and no reaping, and is neither slow nor an error. The sequencer
  // bounds such requests.
  Task<void> ServeLock(ClientRequest request, Via via, ReplyFn reply, MonotonicTime began_at) {
    ClientReply result = co_await Run(core_, std::move(request), via, began_at, nullptr);
    if (!absl::IsAborted(result.status)) Count(result, &core_->figures);
    reply(std::move(result));
  }

  // As Serve.
  Task<void> ServeJob(SequencedCallPtr call, Via via, JobDone done, [[maybe_unused]] Admission::Ticket ticket,
                      MonotonicTime began_at) {
    RequestAges::Token begun = begun_.Begin();
    [[maybe_unused]] const RequestAges::Token age = core_->BeginAge();
    const SharedReads::Read question{&call->request, &call->job};
    const uint64_t read = via == Via::kClient ? SharedReads::HashOf(question) : 0;
    const auto joined = JoinEqualReads(read, question, began_at);
    SharedReads::Share share;
    if (joined.has_value()) share = co_await *joined;
    if (share.reply != nullptr) {
      ++core_->figures.shared_reads;
      call->reply = std::move(*share.reply);
    } else if (PrepareJob(*core_, via, began_at, call.get())) {
      // A cache counts their hits and misses, too.
      call->readers += static_cast<uint32_t>(share.followers.size());
      co_await core_->sequencer->Serve(call);
      NoteFactsOfJob(*core_, call.get());
    }
    if (read != 0) shared_.End(read, std::move(share), call->reply, &call->reply.result);
    core_->figures.durations.Observe(core_->env.clock.Now() - began_at);
    Count(call->reply, &core_->figures);
    EndJob(*call, via, done);
    begun.reset();
    TellSettled();
  }

  // As ServeLock. Most of these jobs are renewals, which no client has asked for, so none is counted.
  Task<void> ServeWaiter(SequencedCallPtr call, Via via, JobDone done, MonotonicTime began_at) {
    if (PrepareJob(*core_, via, began_at, call.get())) {
      co_await core_->sequencer->Serve(call);
      NoteFactsOfJob(*core_, call.get());
    }
    EndJob(*call, via, done);
  }

  void TellSettled() {
    while (!settling_.empty() && begun_.HaveEnded(settling_.front().age)) {
      Closure settled = std::move(settling_.front().settled);
      settling_.pop_front();
      settled();
    }
  }

  CorePtr core_;
  QueueLimit queue_limit_;
  SharedReads shared_{core_->env.executor};
  RequestAges begun_;  // a new age for each ring (P25)
  std::deque<Settling> settling_;
  bool draining_ = false;
  TaskScope scope_;  // last: its frames go before what they refer to
};

Coordinator::Coordinator(CoordinatorOptions options, ShardEnvironment environment, LocalReplica& local, RingPtr ring,
                         LocalHints* hints)
    : impl_(std::make_unique<Impl>(options, environment, local, std::move(ring), hints)) {}

Coordinator::~Coordinator() = default;

void Coordinator::UpdateRing(RingPtr ring, Closure settled) { impl_->UpdateRing(std::move(ring), std::move(settled)); }

void Coordinator::UpdateLiveness(LivenessPtr liveness) {
  const auto dead = [](const LivenessSnapshot::Entry& entry) { return entry.liveness == Liveness::kDead; };
  impl_->core().any_dead = std::any_of(liveness->entries().begin(), liveness->entries().end(), dead);
  impl_->core().liveness = std::move(liveness);
}

void Coordinator::UseSequencer(LocalSequencer* sequencer) { impl_->core().sequencer = sequencer; }

void Coordinator::OnVerdict(VerdictFn tell) { impl_->core().tell_verdict = std::move(tell); }

void Coordinator::HeedReaping(const ReapBooks* books, std::function<void(PartitionId)> behind) {
  impl_->core().reaping = books;
  impl_->core().behind = std::move(behind);
}

void Coordinator::HearVerdict(MemberId member, bool disqualified) {
  impl_->core().health.OnVerdict(member, disqualified, impl_->core().env.clock.Now());
}

void Coordinator::Handle(ClientRequest request, Via via, ReplyFn reply, Duration waited, ReplyOutlet* outlet) {
  impl_->Handle(std::move(request), via, std::move(reply), waited, outlet);
}

void Coordinator::HandleJob(SequencedCallPtr call, Via via, JobDone done, MonotonicTime now, Duration waited) {
  impl_->HandleJob(std::move(call), via, std::move(done), now, waited);
}

void Coordinator::HandleRange(RangeQuery&& query, PeerHandler& replicas, RangeDone done) {
  impl_->HandleRange(std::move(query), replicas, std::move(done));
}

void Coordinator::Drain(Closure idle) { impl_->Drain(std::move(idle)); }

CoordinatorFigures Coordinator::figures() const { return impl_->figures(); }

std::vector<PeerHealth> Coordinator::HealthOfPeers() const {
  const CoordinatorCore& core = impl_->core();
  std::vector<PeerHealth> peers;
  const MonotonicTime now = core.env.clock.Now();
  for (const Member& member : core.ring->state().members) {
    if (member.id == core.options.self) continue;
    const bool disqualified = core.health.StandingOf(member.id, now) >= Standing::kDisqualified;
    peers.push_back({member.id, disqualified, core.health.LatencyP95(member.id),
                     core.health.LatencyP95(member.id, ReplicaHealth::Work::kWrite)});
  }
  return peers;
}

}  // namespace henge
