#include "sequencer/entries/entry_settler.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "core/runtime/timer_await.h"
#include "sequencer/entries/window_reads.h"

namespace henge {
namespace {

constexpr Duration kPatrolPause = std::chrono::milliseconds(50);
// How long a stored but unapplied entry is left to its sequencer if no reader waits for it. After that, this node finds
// out by itself whether to apply the entry. The time is longer than a vote round.
constexpr Duration kOrphanAfter = std::chrono::seconds(3);
// Each owner delays its attempt by this much for each owner before it in the partition's list, so that the owners don't
// all start an election at once.
constexpr Duration kOwnerHeadStart = std::chrono::milliseconds(100);
constexpr int kSettleAttemptsMax = 256;
constexpr size_t kWindowLoadsMax = 128;

StatusCompletion LoadWindow(EntryHolder& holder, PartitionId partition) {
  StatusCompletion loaded;
  holder.Load(partition, [loaded](absl::Status status) mutable { loaded.Set(std::move(status)); });
  return loaded;
}

}  // namespace

EntrySettler::EntrySettler(SequencerCore& core, TenureTable& tenures) : core_(core), tenures_(tenures) {
  holder().OnChange([this](PartitionId partition) { OnChange(partition); });
  UpdateRing();
}

void EntrySettler::Start(uint32_t shard, uint32_t shards) {
  next_unread_ = shard;
  shards_ = shards;
  UpdateRing();
}

void EntrySettler::UpdateRing() {
  const ClusterState& state = core_.ring->state();
  const auto stores_typed_keys = [](const Bucket& bucket) { return bucket.typed && !bucket.cache.has_value(); };
  active_ = state.level >= kLevelOfWholeBatches && std::ranges::any_of(state.buckets, stores_typed_keys);
  if (active_ && shards_ > 0 && !std::exchange(loads_, true)) tasks_.Spawn(LoadAll());
}

Task<void> EntrySettler::LoadAll() {
  while (next_unread_ < kPartitionCount) {
    std::vector<std::pair<PartitionId, StatusCompletion>> loads;
    uint32_t next = next_unread_;
    for (; next < kPartitionCount && loads.size() < kWindowLoadsMax; next += shards_) {
      const PartitionId partition(static_cast<uint16_t>(next));
      if (core_.batches.Root(partition) != 0) loads.emplace_back(partition, LoadWindow(holder(), partition));
    }
    for (const auto& [partition, loading] : loads) {
      const absl::Status loaded = co_await loading;
      if (!loaded.ok()) Track(partition);
      // An unapplied entry from before this process started has waited long enough, so it is handled without the usual
      // delay.
      if (unsettled_.contains(partition)) Track(partition).since -= kOrphanAfter;
    }
    next_unread_ = next;
  }
}

EntrySettler::Unsettled& EntrySettler::Track(PartitionId partition) {
  const auto [place, is_new] = unsettled_.try_emplace(partition);
  Unsettled& unsettled = place->second;
  const uint64_t ballot = holder().Window(partition).newest().ballot;
  if (is_new || unsettled.ballot != ballot) {
    unsettled.ballot = ballot;
    unsettled.since = core_.env.clock.Now();
    unsettled.holds_reaping = false;
    unsettled.lacks_majority = false;
  }
  if (!std::exchange(patrols_, true)) tasks_.Spawn(Patrol());
  return unsettled;
}

void EntrySettler::OnChange(PartitionId partition) {
  if (holder().OldestPending(partition) == 0 && !unsettled_.contains(partition)) return;
  Unsettled& unsettled = Track(partition);
  TellWaiters(partition, unsettled);
  // Every write to a bucket that is spread over many partitions passes here. Erasing the element at once is cheaper
  // than leaving it to Patrol(), which would find it gone from the CPU's caches.
  if (!patrol_checks_ && IsDone(partition, unsettled)) unsettled_.erase(partition);
}

bool EntrySettler::IsDone(PartitionId partition, const Unsettled& unsettled) const {
  if (unsettled.in_attempt || !holder().IsLoaded(partition) || holder().OldestPending(partition) != 0) return false;
  return !unsettled.holds_reaping || holder().Window(partition).newest().IsAtRest();
}

// Posts the callback of each waiter whose batches are applied, whose deadline has passed, or that lacks a majority. The
// callbacks must not run inline, because the caller may be in the middle of a write.
void EntrySettler::TellWaiters(PartitionId partition, Unsettled& unsettled) {
  if (unsettled.waiters.empty()) return;
  const uint64_t oldest = holder().OldestPending(partition);
  const MonotonicTime now = core_.env.clock.Now();
  for (Waiter& waiter : std::exchange(unsettled.waiters, {})) {
    const bool applied = oldest == 0 || oldest > waiter.ballot;
    if (applied || unsettled.lacks_majority || now >= waiter.deadline) {
      core_.env.executor.Post([applied, done = std::move(waiter.done)]() mutable { done(applied); });
    } else {
      unsettled.waiters.push_back(std::move(waiter));
    }
  }
}

void EntrySettler::AwaitApplied(PartitionId partition, MonotonicTime deadline, absl::AnyInvocable<void(bool)> done) {
  if (!active_ || !core_.ring->IsOwner(partition, core_.self)) return done(true);
  holder().Load(partition, [this, partition, deadline, done = std::move(done)](const absl::Status& loaded) mutable {
    if (!loaded.ok() || holder().OldestPending(partition) == 0) return done(loaded.ok());
    Unsettled& unsettled = Track(partition);
    if (SeemsToReachMajority(core_, partition)) unsettled.lacks_majority = false;
    unsettled.waiters.push_back({unsettled.ballot, deadline, std::move(done)});
    TellWaiters(partition, unsettled);
  });
}

void EntrySettler::AwaitAllApplied(MonotonicTime deadline, absl::AnyInvocable<void(std::vector<PartitionId>)> done) {
  if (!active_) return done({});
  tasks_.Spawn(ApplyAll(deadline, std::move(done)));
}

Task<void> EntrySettler::ApplyAll(MonotonicTime deadline, absl::AnyInvocable<void(std::vector<PartitionId>)> done) {
  while (next_unread_ < kPartitionCount && core_.env.clock.Now() < deadline) {
    co_await SleepUntil(core_.env.executor, core_.env.clock.Now() + kPatrolPause);
  }
  std::vector<PartitionId> pending;
  for (uint32_t next = next_unread_; next < kPartitionCount; next += std::max(shards_, 1U)) {
    pending.emplace_back(static_cast<uint16_t>(next));
  }
  std::vector<std::pair<PartitionId, Completion<bool>>> waits;
  waits.reserve(unsettled_.size());
  for (const auto& [partition, unsettled] : unsettled_) waits.emplace_back(partition, Completion<bool>());
  for (const auto& [partition, waiting] : waits) {
    Completion<bool> wait = waiting;
    AwaitApplied(partition, deadline, [wait](bool applied) mutable { wait.Set(applied); });
  }
  for (const auto& [partition, wait] : waits) {
    const bool applied = co_await wait;
    if (!applied) pending.push_back(partition);
  }
  done(std::move(pending));
}

int EntrySettler::FirstPending(PartitionId from) const {
  if (!active_) return kPartitionCount;
  const int unread = std::clamp<int>(static_cast<int>(next_unread_), from.value(), kPartitionCount);
  for (auto at = unsettled_.lower_bound(from); at != unsettled_.end() && at->first.value() < unread; ++at) {
    if (!holder().IsLoaded(at->first) || holder().OldestPending(at->first) != 0) return at->first.value();
  }
  return unread;
}

bool EntrySettler::Drain(PartitionId partition, Era era) {
  if (!active_ || !core_.ring->IsOwner(partition, core_.self)) return true;
  // The load isn't awaited. If it is still running, this call returns false, and the leader of the tombstone collection
  // asks again.
  LoadWindow(holder(), partition);
  if (holder().Close(partition, era)) return true;
  Track(partition).holds_reaping = true;
  if (const KeyLoaderPtr loader = tenures_.Of(partition); loader != nullptr) loader->tenure().ComeToRest();
  return false;
}

Task<void> EntrySettler::Patrol() {
  do {
    co_await SleepUntil(core_.env.executor, core_.env.clock.Now() + kPatrolPause);
    patrol_checks_ = true;
    for (auto at = unsettled_.begin(); at != unsettled_.end();) {
      auto& [partition, unsettled] = *at;
      TellWaiters(partition, unsettled);
      if (!holder().IsLoaded(partition)) LoadWindow(holder(), partition);
      if (IsDone(partition, unsettled)) {
        at = unsettled_.erase(at);
        continue;
      }
      if (IsDue(partition, unsettled)) tasks_.Spawn(Attempt(partition));
      ++at;
    }
    patrol_checks_ = false;
  } while (!unsettled_.empty());
  patrols_ = false;
}

bool EntrySettler::IsDue(PartitionId partition, const Unsettled& unsettled) const {
  if (unsettled.in_attempt || attempts_ >= kSettleAttemptsMax || core_.draining) return false;
  const std::span<const MemberId> owners = core_.ring->Owners(partition);
  const auto self = std::ranges::find(owners, core_.self);
  if (self == owners.end() || !holder().IsLoaded(partition)) return false;
  Duration timeout = unsettled.waiters.empty() ? kOrphanAfter : PeerReach::kSilence;
  if (std::ranges::any_of(owners, [this](MemberId owner) { return core_.large.IsBusy(owner); })) {
    timeout += kOrphanAfter;
  }
  return core_.env.clock.Now() >= unsettled.since + timeout + kOwnerHeadStart * (self - owners.begin());
}

// Tries to get the partition's pending batches applied or discarded, cheapest way first. Taking over as sequencer comes
// last, because the current sequencer may be alive and would lose its loaded keys.
Task<void> EntrySettler::Attempt(PartitionId partition) {
  Unsettled& unsettled = unsettled_.at(partition);
  unsettled.in_attempt = true;
  ++attempts_;
  const auto is_stuck = [&, ballot = unsettled.ballot] {
    return unsettled.ballot == ballot && (unsettled.holds_reaping || holder().OldestPending(partition) != 0);
  };
  co_await ApplyPrevious(partition);
  if (is_stuck()) {
    co_await RepairWindow(&core_, partition);
    co_await ApplyPrevious(partition);
  }
  if (is_stuck()) {
    const bool has_majority = co_await TakeOver(partition);
    unsettled.lacks_majority = !has_majority && is_stuck();
  }
  HENGE_CHECK(attempts_ > 0);
  --attempts_;
  unsettled.in_attempt = false;
  unsettled.holds_reaping = false;
  unsettled.since = core_.env.clock.Now();
  TellWaiters(partition, unsettled);
}

Task<void> EntrySettler::ApplyPrevious(PartitionId partition) {
  const EntryWindow window = holder().Window(partition);
  const EntryHeader* const previous = window.Find(window.newest().previous);
  if (previous == nullptr || holder().OldestPending(partition) != previous->batch.id) co_return;
  absl::StatusOr<Entry> entry = co_await FetchEntry(&core_, core_.self, partition, previous->position());
  if (!entry.ok() || entry->header.batch != previous->batch) co_return;
  StatusCompletion applying;
  holder().Settle({partition, core_.ring->Epoch(partition), core_.reaping.eras.Now(partition)},
                  {.entry = *std::move(entry)},
                  [applying](absl::Status status) mutable { applying.Set(std::move(status)); });
  const absl::Status applied = co_await applying;
  core_.env.tracer.Event(Severity::kDebug, "StoredBatchApplied", {{"result", applied.ToString()}});
}

Task<bool> EntrySettler::TakeOver(PartitionId partition) {
  if (!core_.ring->IsOwner(partition, core_.self)) co_return false;
  const Completion<Votes> probing = ProbeHolders(core_, partition, PeerReach::kSilence);
  const Votes probe = co_await probing;
  if (!probe.status.ok()) co_return probe.refused;
  if (const KeyLoaderPtr loader = tenures_.Of(partition); loader != nullptr) {
    // This node already serves the partition, and two cases need no new term. If it serves without a majority, it stops
    // by itself once a majority answers. If its own term made the pending entry, it is only slow to apply it.
    Tenure& tenure = loader->tenure();
    if (tenure.alone() || tenure.term() == TermOf(holder().Window(partition).newest().ballot)) co_return true;
    tenure.End();
  }
  const StatusCompletion opening = tenures_.Open(partition);
  const absl::Status opened = co_await opening;
  core_.env.tracer.Event(Severity::kDebug, "OrphanedEntryTaken", {{"result", opened.ToString()}});
  co_return true;
}

}  // namespace henge
