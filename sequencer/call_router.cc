#include "sequencer/call_router.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/backoff.h"
#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/versions/read_edge.h"
#include "core/runtime/timer_await.h"
#include "sequencer/cache/missed_job.h"
#include "sequencer/model/job_failures.h"

namespace henge {
namespace {

using std::chrono::milliseconds;

// The initial backoff between two passes over the owners.
constexpr Duration kFirstPause = milliseconds(5);
// If the sender can try another node, this node stops after this long instead of trying the partition's owners once
// more.
constexpr Duration kPassesForImpatient = milliseconds(100);
// For this long after its arrival, a job is not sent to owners that have stopped answering. An attempt there would
// leave the job's outcome unknown before a reachable owner could run the job without a majority (T7).
//
// In two cases such owners are skipped for good. One is that this node could be the sequencer itself: its election
// finds out who answers. The other is a blocking command: it would wait at the silent owner so long that the reachable
// owner would forget the outage.
constexpr Duration kSilentOwnersSpared = milliseconds(2500);
// A call is retried at an owner that reports being busy up to this many times. Then the call goes to the next owner,
// and an election decides whether that one replaces the busy sequencer.
constexpr int kPassesAtBusyOwner = 3;
// Bounds the lock requests in flight on one shard.
constexpr uint64_t kLockCallsMax = 16'384;
constexpr int64_t kLockCallsRetryAfterMs = 100;

bool MayRunAlone(const SequencedCall& call) {
  return call.typed && call.request.consistency.mode == QuorumMode::kSloppy;
}

// Returns whether the reply ends the search for a sequencer: either a quorum has decided the request, or the sender
// must slow down.
bool IsFinal(const ClientReply& reply) { return reply.facts.needed > 0 || reply.retry_after_ms > 0; }

MonotonicTime FirstSent(const ClientRequest& request, MonotonicTime now) {
  if (request.retry_age == Duration{0}) return MonotonicTime::min();
  return request.valid_until.value_or(now) - request.retry_age;
}

MonotonicTime WaitUntil(const SequencedCall& call, MonotonicTime now) {
  if (!WaitsAtSequencer(call.request)) return now;
  return std::min(now + (call.typed ? kListenTime : LockWaitMax(call.request.ttl_ms.value_or(0))),
                  call.deadline - std::min((call.deadline - now) / 5, kTimeToGrantMax));
}

// Returns whether the owner's reply asks for permission to run the job without a majority of the owners. The owner
// needs permission, because no other owner could find out afterwards whether the job ran (T8).
bool AsksToRunAlone(const SequencedCall& call) { return call.typed && absl::IsFailedPrecondition(call.reply.status); }

}  // namespace

Task<void> CallRouter::Serve(SequencedCallPtr call) {
  if (!Begin(*call)) co_return;
  const LargeWork::Token large = core_.large.Begin(call->key.partition, call->bytes);
  if (large != nullptr) co_await SleepUntil(core_.env.executor, core_.env.clock.Now() + kLargeWorkHeadStart);
  const MonotonicTime begun = core_.env.clock.Now();
  Search search{begun, WaitUntil(*call, begun)};
  for (;; ++search.pass) {
    Next next = Next::kNextPass;
    const PreferenceList owners = OwnersToTry(*call);
    for (const MemberId owner : owners) {
      next = BeforeAttempt(*call, owner, &search);
      if (next == Next::kTryOwner) {
        Task<void> attempt = Attempt(call, owner, search);
        co_await attempt;
        if (AsksToRunAlone(*call) && MayRunAlone(*call)) {
          call->reply = {};
          attempt = forwarder_.Forward(call.get(), {owner, search.pass, search.wait_until, /*alone=*/true});
          co_await attempt;
        }
        next = AfterAttempt(*call, owner, &search);
      }
      if (next != Next::kNextOwner) break;
    }
    if (next == Next::kReply) break;
    const std::optional<MonotonicTime> again = AfterPass(*call, &search);
    if (!again.has_value()) break;
    co_await SleepUntil(core_.env.executor, *again);
  }
  End(*call);
}

bool CallRouter::Begin(SequencedCall& call) {
  ClientRequest& request = call.request;
  if (call.hops > 0 && MustWaitOut(request) && !request.valid_until.has_value()) {
    Refuse(call, absl::UnavailableError("the sender has not heard this node's clock yet"));
    return false;
  }
  if (request.op == ClientOp::kLock && lock_calls_ >= kLockCallsMax) {
    Refuse(call, absl::ResourceExhaustedError("too many clients wait for locks at this node"));
    call.reply.retry_after_ms = kLockCallsRetryAfterMs;
    return false;
  }
  if (request.op == ClientOp::kLock) core_.metrics.lock_waiters = ++lock_calls_;
  if (IsLockOp(request.op)) request.valid_until.reset();
  call.bytes = call.job.Bytes() + request.value.size();
  if (MustRunOnce(request.op)) call.write_id = WriteIdOf(request);
  if (request.retry) call.first_sent = FirstSent(request, core_.env.clock.Now());
  call.maybe_alone = request.retry && MayRunAlone(call);
  return true;
}

void CallRouter::End(SequencedCall& call) {
  SequencedReply& reply = call.reply;
  HENGE_CHECK(call.request.op != ClientOp::kLock || lock_calls_ > 0);
  if (call.request.op == ClientOp::kLock) core_.metrics.lock_waiters = --lock_calls_;
  if (reply.facts.needed == 0 && call.in_doubt) reply.outcome = MutationOutcome::kUnknown;
  if (call.typed && call.in_doubt && !call.maybe_alone && call.hops == 0) MarkNeverAlone(&reply.status);
  if (!absl::IsUnavailable(reply.status) || !MayMiss(call)) return;
  CacheHolder& caches = core_.voter.caches();
  std::optional<JobResult> misses =
      RunAsMisses(call, caches.now().wall_ms, core_.runner, caches.Of(call.key.bucket)->metrics);
  if (misses.has_value()) reply = {{}, *std::move(misses)};
}

// A client that can try other nodes gets a cache miss in place of an error only if this node can't reach a majority of
// the owners.
bool CallRouter::MayMiss(const SequencedCall& call) {
  return call.request.op == ClientOp::kQuery && call.hops == 0 && !call.request.wait && !core_.draining &&
         core_.voter.caches().Of(call.key.bucket) != nullptr &&
         (call.request.patient || !SeemsToReachMajority(core_, call.key.partition));
}

CallRouter::Next CallRouter::BeforeAttempt(SequencedCall& call, MemberId owner, Search* search) {
  if (call.typed && owner != core_.self && Spares(call, owner, search->begun)) return Next::kNextOwner;
  if (absl::Status goes_on = CheckGoesOn(call); !goes_on.ok()) {
    if (absl::IsDeadlineExceeded(goes_on) && !search->why.ok()) return Next::kNextPass;
    Refuse(call, std::move(goes_on));
    return Next::kReply;
  }
  if (call.typed && IsMutation(call.request.op) && !call.first_sent.has_value()) {
    if (stopping_.MajorityIsGoing(call.key.partition)) {
      search->why = absl::UnavailableError("the other owners are shutting down");
      return Next::kNextPass;
    }
    EndTermIfCutOff(call.key.partition);
  }
  if (call.typed && call.request.wait) search->wait_until = WaitUntil(call, core_.env.clock.Now());
  return Next::kTryOwner;
}

Task<void> CallRouter::Attempt(const SequencedCallPtr& call, MemberId owner, const Search& search) {
  if (owner != core_.self) {
    return forwarder_.Forward(call.get(), {owner, search.pass, search.wait_until, call->maybe_alone});
  }
  if (call->typed) return typed_.Run(call, search.wait_until);
  return RunLinearizable(call, search.wait_until);
}

CallRouter::Next CallRouter::AfterAttempt(SequencedCall& call, MemberId owner, Search* search) {
  SequencedReply& reply = call.reply;
  const bool is_own = owner == core_.self;
  if (is_own) reply.facts.coordinator = owner;
  if (IsFinal(reply) || (AsksToRunAlone(call) && !MayRunAlone(call) && call.hops > 0)) return Next::kReply;
  absl::Status failure = std::exchange(reply, {}).status;
  absl::Status& why = search->why;
  // If an earlier owner refused because its disk is full, and this node's disk is full too, winning the election would
  // not have helped. So keep reporting the full disk, not the lost election.
  const bool lost_election = is_own && absl::IsUnavailable(failure);
  if (lost_election && !why.ok() && why == core_.local.AdmitWrite(/*tombstone=*/false)) return Next::kNextOwner;
  search->loads = search->loads || failure == StillLoadingError();
  const bool tells_more = is_own || absl::IsResourceExhausted(failure);
  if (why.ok() || (tells_more && !absl::IsDeadlineExceeded(failure))) why = std::move(failure);
  const bool stays = std::exchange(call.met_busy_owner, false) && search->pass < kPassesAtBusyOwner;
  return stays ? Next::kNextPass : Next::kNextOwner;
}

std::optional<MonotonicTime> CallRouter::AfterPass(SequencedCall& call, Search* search) {
  const PartitionId partition = call.key.partition;
  const Duration pause = BackoffAfter(search->pass, kFirstPause, Forwarder::kTimeoutDoublingsMax);
  const MonotonicTime again =
      core_.env.clock.Now() + pause + Duration(core_.env.random.Below(static_cast<uint64_t>(pause.count())));
  // An owner with a full disk has asked this node to take over, and is waiting. This node can't help if it is full too.
  const bool is_no_help = call.hops > 1 && !core_.local.AdmitWrite(/*tombstone=*/false).ok();
  const bool patient = call.request.patient && call.hops == 0;
  const bool gives_way = is_no_help || (!patient && again > search->begun + kPassesForImpatient);
  const bool misses = MayMiss(call) && !SeemsToReachMajority(core_, partition);
  absl::Status& why = search->why;
  const bool is_over = absl::IsResourceExhausted(why) || again >= call.deadline || !CheckGoesOn(call).ok();
  if (!misses && !gives_way && !is_over) return again;
  if (search->loads && SeemsToReachMajority(core_, partition)) why = StillLoadingError();
  if (why.ok()) why = absl::UnavailableError("no owner could be asked");
  if (call.hops == 0 && !absl::IsResourceExhausted(why)) {
    ++core_.metrics.refused;
    why = Refusal(call, why);
  }
  Refuse(call, std::move(why));
  return std::nullopt;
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
  const TermTable::Held* const held = terms_.Of(partition);
  if (held == nullptr) return;
  const std::span<const MemberId> owners = core_.ring->Owners(partition);
  const auto connected = std::ranges::count_if(
      owners, [this](MemberId owner) { return owner == core_.self || core_.env.transport.IsConnected(owner); });
  if (std::cmp_less(connected, QuorumOf(*core_.ring, partition))) terms_.End(partition, held->term);
}

absl::Status CallRouter::CheckGoesOn(const SequencedCall& call) const {
  if (core_.draining) return absl::UnavailableError("this node is shutting down: ask another one");
  if (core_.ring->state().FindBucket(call.key.bucket) == nullptr) {
    // The bucket was dropped, so its name is no typo, and the error suggests no other.
    return NoSuchBucket(ClusterState(), call.request.bucket);
  }
  const MonotonicTime now = core_.env.clock.Now();
  if (core_.HasClientLeft(call)) return AbandonedError();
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
  // This node goes first if it is the sequencer already, or if the request was forwarded: the sender has then tried the
  // owners that precede this node.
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

Task<void> CallRouter::RunLinearizable(SequencedCallPtr call, MonotonicTime wait_until) {
  if (terms_.Of(call->key.partition) == nullptr) {
    const Completion<absl::Status> election = terms_.Stand(call->key.partition);
    const CompleteAt<absl::Status> late(core_.env.executor, election, call->deadline,
                                        absl::DeadlineExceededError("the other owners did not answer in time"));
    absl::Status won = co_await election;
    if (!won.ok()) co_return Refuse(*call, std::move(won));
  }
  CommandResult result = co_await queues_.Run(call, wait_until);
  call->reply = {std::move(result.reply)};
  if (IsJobOp(call->request.op)) call->reply.result.replies.push_back(std::move(result.job_reply));
}

}  // namespace henge
