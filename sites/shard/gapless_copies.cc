#include "sites/shard/gapless_copies.h"

#include <algorithm>

#include "core/model/trees/recovery.h"
#include "core/runtime/timer_await.h"
#include "replica/replica.h"

namespace henge {
namespace {

constexpr size_t kComparedRootsKept = 32;
constexpr Duration kComparePauseMin = std::chrono::milliseconds(5);
constexpr Duration kComparePauseMax = std::chrono::milliseconds(500);
constexpr Duration kCompareTime = std::chrono::seconds(1);

}  // namespace

bool GaplessCopies::IsTrusted(PartitionId partition) const {
  return core_.ring->IsOwner(partition, core_.self) && !core_.recovery.IsRecovering(partition) &&
         !core_.books.doubts.Has(partition);
}

// Returns true if the partition may be shipped without comparing this copy with a majority. That is so if it has only
// one owner. It is also so if no majority is alive, unless the partition has a bucket that only this site writes.
// Writes made without a majority have no common order to check, but must still be shipped.
bool GaplessCopies::NeedsNoMajority(PartitionId partition) const {
  const std::span<const MemberId> owners = core_.ring->Owners(partition);
  if (owners.size() == 1) return true;
  const auto is_dead = [this](MemberId owner) {
    return owner != core_.self && core_.liveness->Of(owner) == Liveness::kDead;
  };
  const auto has_standby = [partition](const Bucket& bucket) {
    return SharesTypedKeysIn(bucket, partition) && bucket.role == SiteRole::kOnlyWriter;
  };
  return 2 * std::ranges::count_if(owners, is_dead) >= std::ssize(owners) &&
         std::ranges::none_of(core_.ring->state().buckets, has_standby);
}

bool GaplessCopies::MayCut(PartitionId partition) {
  if (!IsTrusted(partition)) return false;
  const Version version = VersionOf(partition);
  const auto known = gapless_.find(partition);
  if ((known != gapless_.end() && known->second == version) || NeedsNoMajority(partition)) return true;
  const auto [place, is_new] = comparisons_.try_emplace(partition);
  if (is_new || place->second.version != version) place->second = {.version = version, .begun_at = core_.now()};
  place->second.wanted_at = core_.now();
  if (!std::exchange(runs_, true)) tasks_.Spawn(Run());
  return false;
}

RootCall::Reply GaplessCopies::Answer(const RootCall& call) const {
  RootCall::Reply roots;
  for (const PartitionId partition : call.partitions) {
    if (IsTrusted(partition)) roots.push_back({partition, core_.engine.ReadRoot(partition)});
  }
  return roots;
}

void GaplessCopies::OnCommit(std::span<const CommitItem> items) {
  if (comparisons_.empty()) return;
  std::set<PartitionId> changed;
  for (const CommitItem& item : items) {
    if (comparisons_.contains(item.key.partition)) changed.insert(item.key.partition);
  }
  if (!changed.empty()) tasks_.Spawn(CompareSoon(std::move(changed)));
}

// Yields to the loop first, because the Merkle roots reflect a batch only once the store has received it.
Task<void> GaplessCopies::CompareSoon(std::set<PartitionId> partitions) {
  co_await SleepUntil(core_.env.executor, core_.now() + Duration{1});
  for (const PartitionId partition : partitions) Compare(partition);
}

Task<void> GaplessCopies::Run() {
  for (Duration pause{1}; !comparisons_.empty(); pause = kComparePauseMin) {
    co_await SleepUntil(core_.env.executor, core_.now() + pause);
    const MonotonicTime now = core_.now();
    std::erase_if(comparisons_, [now](const auto& one) { return now > one.second.wanted_at + kCompareTime; });
    std::map<MemberId, RootCall> calls;
    for (auto& [partition, comparison] : comparisons_) {
      if (comparison.applies || now < comparison.next_at) continue;
      comparison.next_at = now + std::min((now - comparison.begun_at) / 4, kComparePauseMax);
      for (const MemberId owner : core_.ring->Owners(partition)) {
        if (owner != core_.self && core_.IsAlive(owner) && !asked_.contains(owner))
          calls[owner].partitions.push_back(partition);
      }
    }
    for (auto& [owner, call] : calls) tasks_.Spawn(Ask(owner, std::move(call)));
  }
  runs_ = false;
}

Task<void> GaplessCopies::Ask(MemberId owner, RootCall call) {
  asked_.insert(owner);
  Completion<AnswerTo<RootCall>> answer;
  core_.env.transport.Call(
      owner, MemberRequest(call), core_.now() + kCompareTime,
      [answer](absl::StatusOr<PeerReply> reply) mutable { answer.Set(ParseMemberAnswer<RootCall>(std::move(reply))); });
  const AnswerTo<RootCall> roots = co_await answer;
  asked_.erase(owner);
  if (!roots.ok()) co_return;
  for (const RootCall::Root& root : *roots) {
    const auto found = comparisons_.find(root.partition);
    if (found == comparisons_.end() || !core_.ring->IsOwner(root.partition, owner)) continue;
    found->second.theirs[owner] = root.hash;
    Compare(root.partition);
  }
}

void GaplessCopies::Compare(PartitionId partition) {
  const auto found = comparisons_.find(partition);
  const std::optional<uint64_t> root = core_.replica.batches().NewestRoot(partition);
  if (found == comparisons_.end() || found->second.applies || !root.has_value()) return;
  Comparison& comparison = found->second;
  if (comparison.own.size() == kComparedRootsKept) comparison.own.erase(comparison.own.begin());
  if (comparison.own.empty() || comparison.own.back() != *root) comparison.own.push_back(*root);
  for (const auto& [owner, hash] : comparison.theirs) {
    if (std::ranges::count(comparison.own, hash) > 0) comparison.equal.insert(owner);
  }
  comparison.applies = comparison.equal.size() >= core_.ring->Owners(partition).size() / 2;
  if (comparison.applies) tasks_.Spawn(Conclude(partition, comparison.version));
}

// Waits until the batches that this owner has received are applied. Equal Merkle roots alone don't prove a consistent
// copy: repairs may have brought the same half of an unapplied batch to all owners.
Task<void> GaplessCopies::Conclude(PartitionId partition, Version version) {
  Completion<bool> applying;
  core_.await_partition(partition, core_.now() + kCompareTime,
                        [applying](bool applied) mutable { applying.Set(applied); });
  const bool is_applied = co_await applying;
  if (is_applied && version == VersionOf(partition)) gapless_[partition] = version;
  comparisons_.erase(partition);
}

}  // namespace henge
