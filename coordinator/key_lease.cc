#include "coordinator/key_lease.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "coordinator/bounded_read.h"
#include "coordinator/pacing/patience.h"
#include "coordinator/replies.h"
#include "core/base/backoff.h"
#include "core/model/quorum/key_leases.h"
#include "core/model/quorum/tally.h"
#include "core/model/versions/hlc.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// Two coordinators that want the same lease may each get it from some owners only. Both give it back, and try again
// after a random pause of at most this length, which doubles each time.
constexpr Duration kPauseFirstMax = std::chrono::milliseconds(2);
constexpr Duration kPauseLastMax = std::chrono::milliseconds(64);

// Each owner gets so many times its usual time to answer, and twice as much after each failure. While this coordinator
// waits for a silent owner, it keeps others from the lease without having it.
constexpr int kPatienceFirst = 2;
constexpr int kPatienceLast = 64;

// A greater stamp comes from a forged context. Later stamps have to exceed it.
constexpr uint64_t kSeenStampMax = uint64_t{1} << 63;

struct Answers {
  Verdict verdict = Verdict::kPending;
  bool refused = false;  // an owner has given the lease to somebody else
  uint64_t stamp_before = 0;
};

// Puts one request to all owners. Kept alive by its callbacks.
struct Question {
  Question(CorePtr of, int owners) : core(std::move(of)), tally(owners / 2 + 1, owners) {}

  void Count(MemberId member, const absl::StatusOr<LeaseReply>& reply) {
    if (core->stopped() || done.is_set()) return;
    if (reply.ok() && reply->granted) {
      answers.stamp_before = std::max(answers.stamp_before, reply->stamp_before);
      tally.AddDurable(member, member);
    } else {
      answers.refused |= reply.ok();
      tally.AddFailure(member);
    }
    answers.verdict = tally.verdict();
    if (answers.verdict != Verdict::kPending) done.Set(answers);
  }

  const CorePtr core;
  WriteTally tally;
  Answers answers;
  Completion<Answers> done;
};

// After a refusal the other owners get about as long as the peer that has just answered, whatever their usual time is.
// The rival may hold its part while it waits for the same stalled owner, and neither could win meanwhile.
void GiveWaySoon(const std::shared_ptr<Question>& question, MonotonicTime asked_at) {
  if (question->core->stopped() || question->done.is_set() || !question->answers.refused) return;
  const MonotonicTime now = question->core->env.clock.Now();
  question->core->env.executor.RunAt(now + PatienceWith(now - asked_at), [question] {
    if (!question->core->stopped()) question->done.Set(question->answers);
  });
}

absl::InlinedVector<MemberId, 6> OwnersOf(const Ring& ring, PartitionId partition) {
  const std::span<const MemberId> owners = ring.Owners(partition), others = ring.Others(partition);
  absl::InlinedVector<MemberId, 6> all(owners.begin(), owners.end());
  for (MemberId other : others) {
    if (std::find(all.begin(), all.end(), other) == all.end()) all.push_back(other);
  }
  return all;
}

absl::StatusOr<LeaseReply> AsLeaseReply(const absl::StatusOr<PeerReply>& reply) {
  if (!reply.ok()) return reply.status();
  if (const auto* lease = std::get_if<LeaseReply>(&*reply)) return *lease;
  return absl::InternalError("the peer answered the request for a lease with another kind of reply");
}

// `patience`: how many times its usual time each owner gets; 0 = until the deadline.
Completion<Answers> Ask(const CorePtr& core, LeaseRequest request, MonotonicTime deadline, int patience = 0) {
  const Ring& ring = *core->ring;
  const PartitionId partition = request.key.partition;
  const std::span<const MemberId> owners = ring.Owners(partition), others = ring.Others(partition);
  auto question = std::make_shared<Question>(core, static_cast<int>(owners.size()));
  if (!others.empty()) question->tally.AlsoNeed(owners, others, /*majority=*/true);
  request.epoch = ring.Epoch(partition);
  const MonotonicTime now = core->env.clock.Now();
  for (MemberId member : OwnersOf(ring, partition)) {
    if (member == core->options.self) {
      question->Count(member, core->local.Lease(request));
      continue;
    }
    const Duration usual = PatienceWith(core->health.HedgeDelay(member));
    const MonotonicTime due = patience == 0 ? deadline : std::min(deadline, now + patience * usual);
    const bool takes = request.wish == LeaseWish::kTake;
    core->env.transport.Call(member, request, due,
                             [question, member, takes, now](const absl::StatusOr<PeerReply>& reply) {
                               if (!question->core->stopped()) question->core->OnReply(member, reply.status());
                               question->Count(member, AsLeaseReply(reply));
                               if (takes && reply.ok()) GiveWaySoon(question, now);
                             });
  }
  return question->done;
}

// Whether more than half of `members` stand at least as well as `standing`.
bool MostStand(const CoordinatorCore& core, std::span<const MemberId> members, Standing standing) {
  const auto stands = [&](MemberId member) { return core.StandingOf(member) <= standing; };
  return 2 * static_cast<size_t>(std::ranges::count_if(members, stands)) > members.size();
}

// Returns whether a majority of the owners can be read, with the patience that the client has. If none can, a strict
// request gets an error. So does a sloppy one that would not find its W nodes either.
Task<absl::StatusOr<bool>> ReachesMajority(CorePtr core, CheckedRequest request) {
  ReadPlan plan{.needed = request.majority, .strict = request.strict, .as_fallback = request.as_fallback};
  plan.patient = request.patient && !request.as_fallback;
  plan.tests_reach = true;
  if (!request.strict) plan.at_least = std::min(request.majority, request.quorum);
  BoundedRead read(core);
  const absl::StatusOr<Verdict> verdict = co_await read.Run(request.key, plan, request.apply_by);
  if (!verdict.ok()) co_return verdict.status();
  if (*verdict == Verdict::kMet) co_return !read.round()->partial();
  if (read.round()->without_owner()) co_return false;
  co_return QuorumError(
      *verdict == Verdict::kPending, /*needed=*/1,
      absl::StrCat("the lease on the key needs a majority of its owners: ", read.round()->Describe()));
}

// P55: returns whether the request needs the lease. An error sends its client to a node that can do better.
Task<absl::StatusOr<bool>> NeedsLease(CorePtr core, CheckedRequest request) {
  absl::StatusOr<bool> reached = co_await ReachesMajority(core, request);
  if (!reached.ok() || request.strict) co_return reached;
  const PartitionId partition = request.key.partition;
  const auto is_hidden = [&core](MemberId owner) { return core->ReachedByOthers(owner); };
  const bool others_reach = !request.patient && std::ranges::any_of(core->ring->Owners(partition), is_hidden);
  if (*reached ? request.as_fallback : others_reach) {
    co_return absl::UnavailableError(
        "this node can't take the lease on the key, but one of its owners may: ask another node");
  }
  // In a move the lease needs a majority of both lists (P27).
  const std::span<const MemberId> others = core->ring->Others(partition);
  co_return *reached && (others.empty() || MostStand(*core, others, Standing::kDisqualified));
}

}  // namespace

Task<absl::StatusOr<std::optional<KeyLease>>> TakeLease(CorePtr core, CheckedRequest request) {
  const bool in_doubt =
      request.as_fallback || !MostStand(*core, core->ring->Owners(request.key.partition), Standing::kWell);
  if (!request.strict && in_doubt) {
    const absl::StatusOr<bool> needed = co_await NeedsLease(core, request);
    if (!needed.ok()) co_return needed.status();
    if (!*needed) co_return std::nullopt;
  }
  KeyLease lease{.holder = core->env.random.Next64()};  // a new one after each end, which may come late
  uint64_t seen = std::min(request.context.hlc_max, kSeenStampMax);
  Duration pause_max = kPauseFirstMax;
  int patience = kPatienceFirst;
  for (;;) {
    const MonotonicTime now = core->env.clock.Now();
    if (now >= request.apply_by) {
      co_return absl::DeadlineExceededError(
          "this node got no lease on the key in time, as happens beside other conditional writes: give it more time");
    }
    lease.stamp = std::max(HybridClock::FromWall(core->env.clock.WallNow().time_since_epoch().count()), seen + 1);
    lease.until = now + kLeaseTime;
    const LeaseRequest take{.key = request.key, .wish = LeaseWish::kTake, .holder = lease.holder, .stamp = lease.stamp};
    const Answers answers = co_await Ask(core, take, std::min(request.apply_by, lease.until), patience);
    if (answers.verdict == Verdict::kMet && answers.stamp_before < lease.stamp) co_return lease;
    if (answers.verdict == Verdict::kMet) {
      // The owners have to know the greater stamp, too.
      seen = answers.stamp_before;
      continue;
    }
    EndLease(core, request.key, lease);
    lease.holder = core->env.random.Next64();
    if (answers.refused) {
      // The rival may wait as long, and a shorter pause would only meet it again.
      pause_max = std::max(pause_max, core->env.clock.Now() - now);
    } else {
      const absl::StatusOr<bool> needed = co_await NeedsLease(core, request);
      if (!needed.ok()) co_return needed.status();
      if (!*needed) co_return std::nullopt;
    }
    const auto pause =
        Duration(static_cast<int64_t>(core->env.random.Next64() % static_cast<uint64_t>(pause_max.count())));
    pause_max = NextBackoff(pause_max, kPauseLastMax);
    patience = std::min(2 * patience, kPatienceLast);
    co_await SleepUntil(core->env.executor, std::min(request.apply_by, core->env.clock.Now() + pause));
  }
}

Task<bool> HasKeptLease(CorePtr core, RecordKey key, KeyLease lease, MonotonicTime deadline) {
  const LeaseRequest keep{
      .key = std::move(key), .wish = LeaseWish::kKeep, .holder = lease.holder, .stamp = lease.stamp};
  const Answers answers = co_await Ask(core, keep, deadline);
  co_return answers.verdict == Verdict::kMet;
}

void EndLease(const CorePtr& core, const RecordKey& key, const KeyLease& lease) {
  const LeaseRequest end{.key = key,
                         .epoch = core->ring->Epoch(key.partition),
                         .wish = LeaseWish::kEnd,
                         .holder = lease.holder,
                         .stamp = lease.stamp};
  for (MemberId member : OwnersOf(*core->ring, key.partition)) {
    if (member == core->options.self) {
      core->local.Lease(end);
    } else {
      core->env.transport.Call(member, end, core->env.clock.Now() + kLeaseTime,
                               [](const absl::StatusOr<PeerReply>&) {});
    }
  }
}

}  // namespace henge
