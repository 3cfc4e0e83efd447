#include "sequencer/call_router.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/terms/ballots.h"
#include "core/model/terms/job_failures.h"
#include "core/model/versions/read_edge.h"
#include "core/runtime/timer_await.h"
#include "sequencer/cache/missed_job.h"

namespace henge {
namespace {

using std::chrono::milliseconds;

// An owner has this share of the time after which it counts as silent to begin a write, and the rest to answer.
constexpr int kBeginQuarters = 3;
constexpr int kTimeoutDoublingsMax = 4;
// Between two passes over the owners.
constexpr Duration kFirstPause = milliseconds(5);
// A request whose sender can ask another node begins no further pass after this long.
constexpr Duration kPassesForImpatient = milliseconds(100);
// For so long, a job goes to no silent owner, which would leave it in doubt before another can run it alone (T7). An
// owner never sends one there: its own election finds out who answers. Nor does a waiter go there: it would stay
// so long that the owner in reach forgets the outage.
constexpr Duration kSilentOwnersSpared = milliseconds(2500);
// Of one shard.
constexpr uint64_t kLockCallsMax = 16'384;
constexpr int64_t kLockCallsRetryAfterMs = 100;

bool MustWaitOut(const ClientRequest& request) {
  return UndoesLaterWrites(request.op, /*has_context=*/false, ConflictPolicy::kNone);
}

bool MayRunAlone(const SequencedCall& call) {
  return call.typed && call.request.consistency.mode == QuorumMode::kSloppy;
}

// A turn has decided, or the sender has to slow down.
bool IsFinal(const ClientReply& reply) { return reply.facts.needed > 0 || reply.retry_after_ms > 0; }

std::optional<MonotonicTime> FirstSent(const ClientRequest& request, MonotonicTime now) {
  if (!request.retry) return std::nullopt;
  if (request.retry_age == Duration{0}) return MonotonicTime::min();
  return request.valid_until.value_or(now) - request.retry_age;
}

// The claim of a blocked command is as short as any other write.
bool WaitsAtSequencer(const ClientRequest& request) { return request.wait && request.op != ClientOp::kCommand; }

MonotonicTime WaitUntil(const SequencedCall& call, MonotonicTime now) {
  if (!WaitsAtSequencer(call.request)) return now;
  return std::min(now + (call.typed ? kListenTime : LockWaitMax(call.request.ttl_ms.value_or(0))),
                  call.deadline - std::min((call.deadline - now) / 5, kTimeToGrantMax));
}

// The request for another owner, which must not begin a write from `valid_until` on.
ForwardRequest ForwardOf(const SequencedCall& call, MonotonicTime valid_until) {
  ForwardRequest forward{.request = call.request, .as_fallback = call.hops > 0};
  ClientRequest& request = forward.request;
  request.budget = Duration{0};
  if (!MustWaitOut(request)) return forward;
  request.valid_until = valid_until;
  request.retry = call.first_sent.has_value();
  const bool age_is_known = request.retry && *call.first_sent != MonotonicTime::min();
  request.retry_age = age_is_known ? valid_until - *call.first_sent : Duration{0};
  return forward;
}

}  // namespace

Task<ClientReply> CallRouter::Serve(SequencedRequest request) {
  const bool locks = request.request.op == ClientOp::kLock;
  if (request.hops > 0 && MustWaitOut(request.request) && !request.request.valid_until.has_value()) {
    co_return NotRun(absl::UnavailableError("the sender has not heard this node's clock yet"));
  }
  if (locks && lock_calls_ >= kLockCallsMax) {
    ClientReply refusal = NotRun(absl::ResourceExhaustedError("too many clients wait for locks at this node"));
    refusal.retry_after_ms = kLockCallsRetryAfterMs;
    co_return refusal;
  }
  const auto call = std::make_shared<SequencedCall>();
  static_cast<SequencedRequest&>(*call) = std::move(request);
  if (IsLockOp(call->request.op)) call->request.valid_until.reset();
  if (MustRunOnce(call->request.op)) call->write_id = WriteIdOf(call->request);
  call->first_sent = FirstSent(call->request, core_.env.clock.Now());
  const Bucket* const bucket = core_.ring->state().FindBucket(call->key.bucket);
  call->typed = bucket != nullptr && bucket->typed;
  call->maybe_alone = call->request.retry && MayRunAlone(*call);
  if (locks) core_.metrics.lock_waiters = ++lock_calls_;
  ClientReply reply = co_await TryOwners(call);
  if (locks) core_.metrics.lock_waiters = --lock_calls_;
  if (reply.facts.needed == 0 && call->in_doubt) reply.outcome = MutationOutcome::kUnknown;
  if (call->typed && call->in_doubt && !call->maybe_alone && call->hops == 0) MarkNeverAlone(&reply.status);
  if (absl::IsUnavailable(reply.status) && MayMiss(*call)) {
    CacheHolder& caches = core_.voter.caches();
    std::optional<std::string> misses =
        RunAsMisses(call->request, caches.now().wall_ms, core_.runner, caches.Of(call->key.bucket)->metrics);
    if (misses.has_value()) reply = ClientReply{.values = std::vector(1, *std::move(misses))};
  }
  co_return reply;
}

// A client that can ask other nodes does so, unless this one is cut off.
bool CallRouter::MayMiss(const SequencedCall& call) {
  return call.request.op == ClientOp::kQuery && call.hops == 0 && !call.request.wait && !core_.draining &&
         core_.voter.caches().Of(call.key.bucket) != nullptr &&
         (call.request.patient || !SeemsToReachMajority(core_, call.key.partition));
}

Task<ClientReply> CallRouter::TryOwners(SequencedCallPtr call) {
  const MonotonicTime begun = core_.env.clock.Now();
  MonotonicTime wait_until = WaitUntil(*call, begun);
  const bool patient = call->request.patient && call->hops == 0;
  absl::Status why;  // of the attempt that tells most
  bool loads = false;
  for (int pass = 0;; ++pass) {
    const PreferenceList owners = OwnersToTry(*call);
    for (const MemberId owner : owners) {
      if (call->typed && owner != core_.self && Spares(*call, owner, begun)) continue;
      absl::Status goes_on = CheckGoesOn(*call);
      if (absl::IsDeadlineExceeded(goes_on) && !why.ok()) break;
      if (!goes_on.ok()) co_return NotRun(std::move(goes_on));
      if (call->typed && IsMutation(call->request.op) && !call->first_sent.has_value()) {
        if (stopping_.MajorityIsGoing(call->key.partition)) {
          why = absl::UnavailableError("the other owners are shutting down");
          break;
        }
        EndTermIfCutOff(call->key.partition);
      }
      if (call->typed && call->request.wait) wait_until = WaitUntil(*call, core_.env.clock.Now());
      Task<ClientReply> attempt = owner != core_.self ? Forward(call, owner, pass, wait_until, call->maybe_alone)
                                  : call->typed       ? typed_.Run(call, wait_until)
                                                      : RunHere(call, wait_until);
      ClientReply reply = co_await attempt;
      if (owner == core_.self) reply.facts.coordinator = owner;
      // A disk that is as full as the sequencer's is no reason to wait for the term.
      const bool lost_election = owner == core_.self && absl::IsUnavailable(reply.status) && !IsFinal(reply);
      if (lost_election && !why.ok() && why == core_.local.AdmitWrite(/*tombstone=*/false)) continue;
      // The owner serves alone. It needs permission, since no other could tell afterwards whether the job ran (T8).
      if (call->typed && absl::IsFailedPrecondition(reply.status)) {
        if (!MayRunAlone(*call) && call->hops > 0) co_return reply;
        if (MayRunAlone(*call)) reply = co_await Forward(call, owner, pass, wait_until, /*alone=*/true);
      }
      if (IsFinal(reply)) co_return reply;
      loads = loads || reply.status == StillLoadingError();
      const bool tells_more = owner == core_.self || absl::IsResourceExhausted(reply.status);
      if (why.ok() || (tells_more && !absl::IsDeadlineExceeded(reply.status))) why = std::move(reply.status);
    }
    const MonotonicTime now = core_.env.clock.Now();
    const Duration pause = kFirstPause * (1 << std::min(pass, kTimeoutDoublingsMax));
    const MonotonicTime again = now + pause + Duration(core_.env.random.Below(static_cast<uint64_t>(pause.count())));
    // An owner without space has asked this one to take over, and waits. If this one has none either, that is no gain.
    const bool is_no_help = call->hops > 1 && !core_.local.AdmitWrite(/*tombstone=*/false).ok();
    const bool gives_way = is_no_help || (!patient && again > begun + kPassesForImpatient);
    if (MayMiss(*call) && !SeemsToReachMajority(core_, call->key.partition)) break;
    if (gives_way || absl::IsResourceExhausted(why) || again >= call->deadline || !CheckGoesOn(*call).ok()) break;
    co_await SleepUntil(core_.env.executor, again);
  }
  if (loads && SeemsToReachMajority(core_, call->key.partition)) why = StillLoadingError();
  if (call->hops > 0 || absl::IsResourceExhausted(why)) co_return NotRun(std::move(why));
  ++core_.metrics.refused;
  co_return NotRun(Refusal(*call, why));
}

absl::Status CallRouter::Refusal(const SequencedCall& call, const absl::Status& why) const {
  if (why == StillLoadingError()) return absl::UnavailableError(why.message());
  const PartitionId partition = call.key.partition;
  const bool is_slow = call.typed && absl::IsDeadlineExceeded(why) && SeemsToReachMajority(core_, partition);
  if (is_slow || (core_.ring->Owners(partition).size() == 1 && core_.ring->IsOwner(partition, core_.self))) {
    return absl::UnavailableError(absl::StrCat("the key's owners are in reach, but have not served it: ", why.message(),
                                               ". Try again, and check their load and their disks"));
  }
  return absl::UnavailableError(absl::StrCat(
      call.typed ? "the" : "a linearizable", " key needs a majority of its owners, and this node reaches none: ",
      why.message(), ". Start the missing owners, or ask a node that reaches them"));
}

void CallRouter::EndTermIfCutOff(PartitionId partition) {
  const TermBook::Held* const held = terms_.Of(partition);
  if (held == nullptr) return;
  const std::span<const MemberId> owners = core_.ring->Owners(partition);
  const auto connected = std::ranges::count_if(
      owners, [this](MemberId owner) { return owner == core_.self || core_.env.transport.IsConnected(owner); });
  if (std::cmp_less(connected, QuorumOf(*core_.ring, owners))) terms_.End(partition, held->term);
}

absl::Status CallRouter::CheckGoesOn(const SequencedCall& call) const {
  if (core_.draining) return absl::UnavailableError("this node is shutting down: ask another one");
  if (core_.ring->state().FindBucket(call.key.bucket) == nullptr) {
    return NoSuchBucket(core_.ring->state(), call.request.bucket);
  }
  const MonotonicTime now = core_.env.clock.Now();
  if (now >= call.deadline) return absl::DeadlineExceededError("the time ran out before a sequencer was found");
  return now < call.request.valid_until.value_or(call.deadline) ? absl::OkStatus() : TooLateError();
}

bool CallRouter::IsFit(PartitionId partition) const {
  return core_.ring->IsOwner(partition, core_.self) && core_.voter.IsWhole(partition) &&
         core_.local.AdmitWrite(/*tombstone=*/false).ok();
}

bool CallRouter::Spares(const SequencedCall& call, MemberId owner, MonotonicTime begun) const {
  const MonotonicTime now = core_.env.clock.Now();
  const auto is_silent = [&](MemberId one) {
    return one != core_.self && core_.reach.IsSilent(one, PeerReach::kSilence, now);
  };
  return is_silent(owner) && !std::ranges::all_of(core_.ring->Owners(call.key.partition), is_silent) &&
         (now - begun < kSilentOwnersSpared || IsFit(call.key.partition) || WaitsAtSequencer(call.request));
}

PreferenceList CallRouter::OwnersToTry(const SequencedCall& call) {
  if (call.hops > 1) return {core_.self};
  const PartitionId partition = call.key.partition;
  const std::span<const MemberId> listed = core_.ring->Owners(partition);
  const bool fit = IsFit(partition);
  // The sender of a forwarded request has tried the owners before this one.
  const bool first = fit && (call.hops > 0 || terms_.Of(partition) != nullptr);
  const MonotonicTime now = core_.env.clock.Now();
  const auto rank = [&](MemberId owner) {
    if (owner == core_.self) return first ? 0 : fit ? 1 : 2;
    return core_.reach.IsSilent(owner, PeerReach::kSilence, now) ? 3 : 1;
  };
  PreferenceList owners;
  for (int wanted = 0; owners.size() < listed.size(); ++wanted) {
    for (const MemberId owner : listed) {
      if (rank(owner) == wanted) owners.push_back(owner);
    }
  }
  return owners;
}

Task<ClientReply> CallRouter::RunHere(SequencedCallPtr call, MonotonicTime wait_until) {
  if (terms_.Of(call->key.partition) == nullptr) {
    const Completion<absl::Status> election = terms_.Stand(call->key.partition);
    const CompleteAt<absl::Status> late(core_.env.executor, election, call->deadline,
                                        absl::DeadlineExceededError("the other owners did not answer in time"));
    absl::Status won = co_await election;
    if (!won.ok()) co_return NotRun(std::move(won));
  }
  co_return co_await queues_.Run(call, wait_until);
}

Task<ClientReply> CallRouter::Forward(SequencedCallPtr call, MemberId owner, int pass, MonotonicTime wait_until,
                                      bool alone) {
  const std::string name = core_.ring->state().NameOf(owner);
  if (!core_.env.transport.IsConnected(owner)) co_return NotRun(absl::UnavailableError("no connection to " + name));
  ++core_.metrics.forwarded;
  const MonotonicTime sent = core_.env.clock.Now();
  const MonotonicTime latest = std::min(call->request.valid_until.value_or(call->deadline), call->deadline);
  // A client that asks other nodes gives each more time than the last.
  const bool by_client = !call->request.patient && call->request.valid_until.has_value();
  const Duration timeout = std::max(PeerReach::kSilence * (1 << std::min(pass, kTimeoutDoublingsMax)),
                                    by_client ? (latest - sent) / 2 : Duration{0});
  const MonotonicTime valid_until = std::min(sent + timeout * kBeginQuarters / 4, latest);
  const Duration wait = std::max(wait_until - sent, Duration{0});
  ForwardRequest forward = ForwardOf(*call, valid_until);
  if (WaitsAtSequencer(call->request)) forward.request.budget = wait + kTimeToGrantMax;
  if (call->typed && IsMutation(call->request.op) && !alone) forward.request.consistency.mode = QuorumMode::kStrict;
  Answer answered;
  const uint64_t number = ++forwards_;
  if (WaitsAtSequencer(call->request)) forwarded_waits_.emplace(number, answered);
  core_.env.transport.Call(owner, std::move(forward), std::min(sent + wait + timeout, call->deadline),
                           [answered](absl::StatusOr<PeerReply>&& reply) mutable { answered.Set(std::move(reply)); });
  absl::StatusOr<PeerReply> answer = co_await answered;
  forwarded_waits_.erase(number);
  ClientReply reply = answer.ok() ? std::move(std::get<ForwardReply>(*answer).reply)
                                  : NotRun(absl::UnavailableError(absl::StrCat(name, ": ", answer.status().message())));
  answer.ok() ? core_.reach.NoteAnswer(owner) : core_.reach.NoteLate(owner, sent, core_.env.clock.Now());
  if (IsMutation(call->request.op) && (!answer.ok() || reply.outcome == MutationOutcome::kUnknown)) {
    call->in_doubt = true;
    call->first_sent = call->first_sent.value_or(sent);
    call->maybe_alone = call->maybe_alone || alone;
  }
  if (MustWaitOut(call->request) && !answer.ok()) co_await SleepUntil(core_.env.executor, valid_until);
  co_return reply;
}

void CallRouter::EndWaits() {
  for (auto& [number, answered] : std::exchange(forwarded_waits_, {})) {
    answered.Set(absl::CancelledError("this node is shutting down"));
  }
}

}  // namespace henge
