#include "core/model/tablets/split_changes.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/tablets/tablet_choice.h"

namespace henge {
namespace {

bool SplitsWith(const Bucket& bucket, const Bucket& other) {
  if (bucket.cache.has_value() || other.cache.has_value()) return bucket.id == other.id;
  return !other.shared() && other.tablets.HasTabletsOf(bucket.tablets);
}

ClusterState WithoutSplit(ClusterState state) {
  for (Bucket& bucket : state.buckets) bucket.tablets = bucket.tablets.WithSplitCancelled();
  return state;
}

absl::StatusOr<ClusterState> ChangeTabletPause(ClusterState state, PartitionId low, uint64_t from, uint64_t to) {
  const TabletSplit* const found = FindSplit(state, low);
  if (found == nullptr || found->pause != from || from == to)
    return absl::AbortedError("the split has changed meanwhile");
  const TabletSplit before = *found;
  for (Bucket& bucket : state.buckets) {
    if (bucket.tablets.split() != nullptr && *bucket.tablets.split() == before)
      bucket.tablets = bucket.tablets.WithSplit({before.source, before.low, before.high, to, before.middle});
  }
  return state;
}

}  // namespace

const TabletSplit* FindSplit(const ClusterState& state, PartitionId low) {
  const TabletSplit* const split = state.FindSplit();
  return split != nullptr && split->low == low ? split : nullptr;
}

const Bucket* FindSplittingBucket(const ClusterState& state) {
  const auto found =
      std::ranges::find_if(state.buckets, [](const Bucket& one) { return one.tablets.split() != nullptr; });
  return found == state.buckets.end() ? nullptr : &*found;
}

absl::Status CheckMaySplit(const ClusterState& state, const Bucket& bucket) {
  if (!bucket.tablets.is_ranged()) return absl::FailedPreconditionError("it has no tablets");
  if (bucket.shared()) return absl::FailedPreconditionError("it is shared, and all sites need the same tablets");
  if (bucket.tablets.size() == kTabletsOfBucketMax || CountTablets(state) + state.buckets.size() > kTabletsOfClusterMax)
    return absl::FailedPreconditionError("it, or the cluster, has as many tablets as it may have");
  if (state.splits_paused)
    return absl::FailedPreconditionError("splits are paused: run 'henge cluster resume --splits'");
  if (!state.moves.empty()) return absl::FailedPreconditionError("partitions are moving");
  for (const BucketSwap& swap : state.swaps) {
    const Bucket& source = *state.FindBucket(swap.source);
    if (swap.copy.has_value() && (SplitsWith(bucket, source) || SplitsWith(bucket, *swap.copy)))
      return absl::FailedPreconditionError(absl::StrCat("the bucket \"", source.name, "\" is being converted"));
  }
  return absl::OkStatus();
}

absl::StatusOr<ClusterState> BeginSplit(const ClusterState& state, BucketId bucket, PartitionId partition,
                                        const ShardCounts& shards, SplitGoal goal, uint16_t middle) {
  const Bucket* const named = state.FindBucket(bucket);
  const std::optional<Tablet> source = named == nullptr ? std::nullopt : named->tablets.TabletIn(partition);
  if (!source.has_value() || state.FindSplit() != nullptr)
    return absl::AbortedError("the tablets have changed meanwhile");
  HENGE_RETURN_IF_ERROR(CheckMaySplit(state, *named));
  if (source->slots() == 1) return absl::FailedPreconditionError("a single slot can't split: use more hash tags");
  TabletSplit unplaced{*source, {}, {}};
  if (state.level >= kLevelOfUnevenSplits) unplaced.middle = middle;
  const std::optional<TabletSplit> split = PlaceHalves(state, named->tablets, unplaced, shards, goal);
  if (!split.has_value()) {
    return absl::FailedPreconditionError("it has used up the partitions: convert it to another number of tablets");
  }
  ClusterState next = state;
  for (Bucket& other : next.buckets) {
    if (SplitsWith(*named, other)) other.tablets = other.tablets.WithSplit(*split);
  }
  return next;
}

absl::StatusOr<ClusterState> CancelSplit(const ClusterState& state, PartitionId low) {
  if (FindSplit(state, low) == nullptr) return absl::AbortedError("the split has ended meanwhile");
  return WithoutSplit(state);
}

absl::StatusOr<ClusterState> PauseTablet(const ClusterState& state, PartitionId low, uint64_t pause) {
  return ChangeTabletPause(state, low, /*from=*/0, pause);
}

absl::StatusOr<ClusterState> ResumeTablet(const ClusterState& state, PartitionId low, uint64_t pause) {
  return ChangeTabletPause(state, low, pause, /*to=*/0);
}

absl::StatusOr<ClusterState> CompleteSplit(const ClusterState& state, PartitionId low, uint64_t pause) {
  HENGE_ASSIGN_OR_RETURN(ClusterState next, ResumeTablet(state, low, pause));
  for (Bucket& bucket : next.buckets) bucket.tablets = bucket.tablets.AfterSplit();
  return next;
}

absl::StatusOr<ClusterState> PauseSplits(const ClusterState& state, bool paused) {
  HENGE_RETURN_IF_ERROR(CheckFeature("the splitting of tablets", kLevelOfTablets, state.level));
  if (state.splits_paused == paused)
    return absl::FailedPreconditionError(paused ? "splits are paused already" : "splits are not paused");
  ClusterState next = WithoutSplit(state);
  next.splits_paused = paused;
  return next;
}

}  // namespace henge
