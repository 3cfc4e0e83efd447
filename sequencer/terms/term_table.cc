#include "sequencer/terms/term_table.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/backoff.h"
#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "core/runtime/timer_await.h"
#include "sequencer/terms/vote_round.h"

namespace henge {
namespace {

// A term ends once it has handed out this many ballots (sequence numbers of writes). That leaves enough numbers for the
// commands in progress.
constexpr uint32_t kBallotNumberMax = UINT32_MAX - (1U << 24);
// Two candidates that keep taking the term from each other get nothing done. A term counts as contested if this node
// loses it within this time. After two contested terms in a row, the node waits before its next election, and each
// further contested term doubles the wait (T50).
constexpr Duration kContestedTermTime = std::chrono::seconds(1);
constexpr Duration kFirstElectionBackoff = std::chrono::milliseconds(20);
constexpr int kElectionBackoffDoublingsMax = 4;

}  // namespace

TermTable::Held* TermTable::Of(PartitionId partition) {
  Partition* const known = partitions_.Find(partition);
  if (known == nullptr || known->held.term == Term()) return nullptr;
  Held& held = known->held;
  if (held.epoch == core_.ring->Epoch(partition) && core_.voter.Promised(partition) <= held.term &&
      held.last_ballot < BallotOf(held.term, kBallotNumberMax) && CheckMayStand(partition).ok()) {
    return &held;
  }
  if (held.epoch == core_.ring->Epoch(partition) && core_.voter.Promised(partition) > held.term)
    NoteLoss(*known, core_.voter.Promised(partition));
  held = {};
  return nullptr;
}

void TermTable::End(PartitionId partition, Term term, Term seen) {
  Partition& known = partitions_[partition];
  known.seen = std::max(known.seen, seen);
  if (known.held.term != term) return;
  if (term != Term()) NoteLoss(known, seen);
  known.held = {};
}

void TermTable::NoteLoss(Partition& known, Term by) {
  ++core_.metrics.terms_lost;
  const bool is_contested = by > known.held.term && core_.env.clock.Now() - known.won_at < kContestedTermTime;
  known.contested = is_contested ? known.contested + 1 : 0;
}

absl::Status TermTable::CheckMayStand(PartitionId partition) const {
  const bool owns = core_.ring->IsOwner(partition, core_.self);
  if (owns && core_.voter.IsWhole(partition)) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      core_.ring->state().NameOf(core_.self),
      owns ? " has yet to compare its copy with all other owners of partition " : " is no owner of partition ",
      partition.value()));
}

Completion<absl::Status> TermTable::Stand(PartitionId partition) {
  Completion<absl::Status> ended;
  std::vector<Completion<absl::Status>>& waiting = partitions_[partition].waiting;
  waiting.push_back(ended);
  if (waiting.size() == 1) elections_.Spawn(Elect(partition));
  return ended;
}

Task<void> TermTable::Elect(PartitionId partition) {
  const Partition& known = partitions_[partition];
  if (known.contested > 1 && core_.env.clock.Now() - known.won_at < 2 * kContestedTermTime) {
    const Duration most = BackoffAfter(known.contested - 2, kFirstElectionBackoff, kElectionBackoffDoublingsMax);
    const Duration pause(core_.env.random.Below(static_cast<uint64_t>(most.count())));
    co_await SleepUntil(core_.env.executor, core_.env.clock.Now() + pause);
  }
  const absl::Status won = co_await AskForTerm(partition);
  ++(won.ok() ? core_.metrics.terms_won : core_.metrics.terms_failed);
  for (Completion<absl::Status>& ended : std::exchange(partitions_[partition].waiting, {})) ended.Set(won);
}

// Polls the replicas before the real election (a pre-vote). This kAsk round changes nothing, so an owner that can't
// win, for example because it receives no replies, doesn't depose the current sequencer.
Task<absl::Status> TermTable::AskForTerm(PartitionId partition) {
  VoteRequest request{.key = PromiseKey(partition), .kind = VoteKind::kAsk};
  if (absl::Status may = CheckMayStand(partition); !may.ok()) co_return may;
  const Completion<Votes> asking = VoteRound::Start(core_, request);
  const Votes asked = co_await asking;
  if (!asked.status.ok()) co_return asked.status;
  if (absl::Status may = CheckMayStand(partition); !may.ok()) co_return may;
  Partition& known = partitions_[partition];
  const Term newest = std::max({asked.promised, known.seen, core_.voter.Promised(partition)});
  if (newest >= kTermMax) co_return absl::UnavailableError("the partition has used up its terms");
  request.kind = VoteKind::kPromise;
  request.term = known.seen = Term(newest.value() + 1);
  const Completion<Votes> promising = VoteRound::Start(core_, request);
  const Votes promised = co_await promising;
  if (!promised.status.ok()) co_return promised.status;
  HENGE_CHECK(known.held.term == Term());
  known.won_at = core_.env.clock.Now();
  known.held = {request.term, promised.ring->Epoch(partition), BallotOf(request.term, 0)};
  core_.env.tracer.Event(Severity::kDebug, "TermBegun",
                         {{"partition", uint64_t{partition.value()}}, {"term", uint64_t{request.term.value()}}});
  co_return absl::OkStatus();
}

}  // namespace henge
