#include "core/runtime/term_fence.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/messages/ballots.h"

namespace henge {
namespace {

constexpr size_t kFencedPartitionsAtOnce = 512;

// Counts the votes of the members that store a partition, until a majority has answered. Only the highest promised term
// matters, and not which member it was promised to.
struct FenceTally {
  void Note(MemberId holder, const absl::StatusOr<PeerReply>& reply) {
    const auto* const vote = reply.ok() ? std::get_if<VoteReply>(&*reply) : nullptr;
    if (vote != nullptr && (vote->granted || kind == VoteKind::kAsk)) {
      newest = std::max(newest, vote->promised);
      all.push_back(holder);
      if (vote->whole) whole.push_back(holder);
    }
    --unanswered;
    if (IsQuorum(*ring, partition, whole, all)) {
      ended.Set(newest);
    } else if (unanswered == 0) {
      ended.Set(absl::UnavailableError(absl::StrCat("an owner of partition ", partition.value(),
                                                    " has missed records, and too few of the others answer")));
    }
  }

  RingPtr ring;
  PartitionId partition;
  VoteKind kind = VoteKind::kAsk;
  size_t unanswered = 0;
  Term newest = {};
  std::vector<MemberId> whole = {};
  std::vector<MemberId> all = {};
  Completion<absl::StatusOr<Term>> ended = {};
};

}  // namespace

void TermFence::NoteDelivered(const RecordKey& key, std::span<const MemberId> have) {
  const RingPtr ring = ring_();
  const Bucket* const bucket = ring->state().FindBucket(ListedBucketOf(key.bucket));
  if (bucket != nullptr && (bucket->typed || bucket->linearizable())) NoteDelivered(key.partition, have);
}

void TermFence::NoteDelivered(PartitionId partition, std::span<const MemberId> have) {
  const auto has = [have](MemberId owner) { return std::ranges::count(have, owner) > 0; };
  if (!std::ranges::all_of(ring_()->Owners(partition), has)) missed_.insert(partition);
}

Completion<absl::StatusOr<Term>> TermFence::AskHolders(PartitionId partition, VoteKind kind, Term term,
                                                       MonotonicTime deadline) {
  const RingPtr ring = ring_();
  const std::vector<MemberId> holders = HoldersOf(*ring, partition);
  const auto tally = std::make_shared<FenceTally>(FenceTally{ring, partition, kind, holders.size()});
  const VoteRequest request{.key = PromiseKey(partition), .epoch = ring->Epoch(partition), .kind = kind, .term = term};
  for (const MemberId holder : holders) {
    call_(holder, request, deadline,
          [tally, holder](const absl::StatusOr<PeerReply>& reply) { tally->Note(holder, reply); });
  }
  return tally->ended;
}

Task<absl::Status> TermFence::RaiseAbove(PartitionId partition, PartitionId other, MonotonicTime deadline) {
  const auto asking_own = AskHolders(partition, VoteKind::kAsk, Term(), deadline);
  const auto asking_other = AskHolders(other, VoteKind::kAsk, Term(), deadline);
  const absl::StatusOr<Term> own = co_await asking_own;
  const absl::StatusOr<Term> theirs = co_await asking_other;
  if (!own.ok() || !theirs.ok()) co_return own.ok() ? theirs.status() : own.status();
  const auto promising = AskHolders(partition, VoteKind::kPromise, Term(std::max(*own, *theirs).value() + 1), deadline);
  const absl::StatusOr<Term> promised = co_await promising;
  co_return promised.status();
}

// Ends each term by making a majority promise a higher term than any so far. No sequencer ever serves in that new term.
Task<absl::Status> TermFence::EndTerms(MonotonicTime deadline) {
  absl::Status status;
  while (!missed_.empty() && status.ok()) {
    std::vector<std::pair<PartitionId, Completion<absl::StatusOr<Term>>>> asked;
    std::vector<std::pair<PartitionId, Completion<absl::StatusOr<Term>>>> promised;
    for (auto at = missed_.begin(); at != missed_.end() && asked.size() < kFencedPartitionsAtOnce; ++at) {
      asked.emplace_back(*at, AskHolders(*at, VoteKind::kAsk, Term(), deadline));
    }
    for (const auto& [partition, asking] : asked) {
      const absl::StatusOr<Term> newest = co_await asking;
      status.Update(newest.status());
      if (!newest.ok()) continue;
      if (*newest == Term()) {
        missed_.erase(partition);
      } else {
        promised.emplace_back(partition,
                              AskHolders(partition, VoteKind::kPromise, Term(newest->value() + 1), deadline));
      }
    }
    for (const auto& [partition, promising] : promised) {
      const absl::StatusOr<Term> ended = co_await promising;
      status.Update(ended.status());
      if (ended.ok()) missed_.erase(partition);
    }
  }
  co_return status;
}

}  // namespace henge
