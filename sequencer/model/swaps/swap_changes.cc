#include "sequencer/model/swaps/swap_changes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/tablets/split_changes.h"

namespace henge {
namespace {

bool IsPausedForSwap(const ClusterState& state, BucketId id) {
  const BucketSwap* const swap = state.FindSwap(id);
  return swap != nullptr && swap->pause != 0;
}

bool HasPausedTablet(const Bucket& bucket) {
  const TabletSplit* const split = bucket.tablets.split();
  return split != nullptr && split->pause != 0;
}

absl::StatusOr<BucketId> TakeBucketId(ClusterState* state) {
  if (state->next_bucket_id.value() >= kPageBucketBit - 1) {
    return absl::ResourceExhaustedError("the cluster has used up its ids for buckets");
  }
  return std::exchange(state->next_bucket_id, BucketId(state->next_bucket_id.value() + 1));
}

absl::Status CheckIsConvertible(const Bucket& bucket) {
  if (!bucket.typed) {
    return absl::FailedPreconditionError(absl::StrCat("the bucket \"", bucket.name, "\" is ", KindOf(bucket),
                                                      ", and only a typed one has a choice of placements"));
  }
  return CheckIsLocal(bucket, "be converted: export it, and import it into a new one");
}

absl::StatusOr<BucketSwap> TakePausedSwap(BucketId source, uint64_t pause, ClusterState* state) {
  const auto found = std::ranges::find(state->swaps, source, &BucketSwap::source);
  if (found == state->swaps.end() || found->pause != pause) return absl::AbortedError("the bucket's pause has ended");
  BucketSwap swap = std::move(*found);
  state->swaps.erase(found);
  return swap;
}

}  // namespace

bool IsPaused(const ClusterState& state, BucketId id) {
  const Bucket* const bucket = state.FindBucket(id);
  return IsPausedForSwap(state, id) || (bucket != nullptr && HasPausedTablet(*bucket));
}

bool IsClosedToJobs(const ClusterState& state, BucketId id, PartitionId partition) {
  const Bucket* const bucket = state.FindBucket(id);
  if (bucket == nullptr) return state.IsDropped(id);
  const TabletMap& tablets = bucket->tablets;
  return IsPausedForSwap(state, id) || tablets.IsPausedAt(partition) ||
         (tablets.is_ranged() && !tablets.Uses(partition));
}

bool HasSplitSince(const ClusterState& state, const Bucket& earlier) {
  const Bucket* const bucket = state.FindBucket(earlier.id);
  return bucket != nullptr && (bucket->tablets.size() != earlier.tablets.size() || HasPausedTablet(*bucket));
}

bool HasGivenWay(const ClusterState& state, BucketId id, std::string_view name) {
  return state.level >= kLevelOfSwaps && state.IsDropped(id) && state.FindBucket(name) != nullptr;
}

absl::StatusOr<TabletMap> PlanConversion(const ClusterState& state, std::string_view name, const ConversionGoal& goal) {
  HENGE_RETURN_IF_ERROR(CheckFeature("the conversion of a bucket", kLevelOfSwaps, state.level));
  const Bucket* const bucket = state.FindBucket(name);
  if (bucket == nullptr) return NoSuchBucket(state, name);
  TabletMap wanted = TabletMap::Together(HomeOfBucket(name));
  if (!goal.together) {
    const bool is_database = bucket->redis_db.has_value() && !bucket->cache.has_value();
    HENGE_ASSIGN_OR_RETURN(wanted, ChooseTablets(state, goal.tablets, is_database));
  }
  const auto meets_goal = [&](const TabletMap& tablets) {
    if (tablets.is_together() != goal.together) return false;
    return goal.tablets.kind == TabletWish::Kind::kUnsaid || tablets.size() == wanted.size();
  };
  if (const BucketSwap* const swap = state.FindSwap(bucket->id); swap != nullptr && swap->copy.has_value()) {
    if (meets_goal(swap->copy->tablets)) return swap->copy->tablets;
    return absl::FailedPreconditionError(absl::StrCat(
        "the bucket \"", bucket->name, "\" is being converted into another placement: wait for that, or --cancel it"));
  }
  if (meets_goal(bucket->tablets))
    return absl::AlreadyExistsError(
        absl::StrCat("the bucket \"", bucket->name, "\" is ", PlacementOf(*bucket), " already"));
  HENGE_RETURN_IF_ERROR(CheckIsConvertible(*bucket));
  if (bucket->cache.has_value())
    HENGE_RETURN_IF_ERROR(CheckFeature("the conversion of a cache", kLevelOfTablets, state.level));
  if (!bucket->tablets.is_together())
    HENGE_RETURN_IF_ERROR(CheckFeature("the conversion of a spread bucket", kLevelOfTablets, state.level));
  return wanted;
}

absl::StatusOr<ClusterState> BeginConversion(const ClusterState& state, std::string_view name,
                                             const ConversionGoal& goal) {
  HENGE_ASSIGN_OR_RETURN(const TabletMap tablets, PlanConversion(state, name, goal));
  const BucketId source = state.FindBucket(name)->id;
  if (const BucketSwap* const swap = state.FindSwap(source); swap != nullptr) {
    if (swap->copy.has_value()) return absl::AlreadyExistsError("the bucket is being converted already");
    return absl::AbortedError("the bucket is being flushed: try again");
  }
  ClusterState next = state;
  if (tablets.split() != nullptr || state.FindBucket(source)->tablets.split() != nullptr) {
    HENGE_ASSIGN_OR_RETURN(next, CancelSplit(state, state.FindSplit()->low));
  }
  HENGE_ASSIGN_OR_RETURN(const BucketId copy, TakeBucketId(&next));
  next.swaps.push_back(
      {.source = source,
       .copy = Bucket{.id = copy, .name = {}, .typed = true, .tablets = tablets.WithSplitCancelled()}});
  return next;
}

absl::StatusOr<ClusterState> CancelConversion(const ClusterState& state, std::string_view name) {
  const Bucket* const bucket = state.FindBucket(name);
  if (bucket == nullptr) return NoSuchBucket(state, name);
  ClusterState next = state;
  const auto converts = [bucket](const BucketSwap& swap) { return swap.source == bucket->id && swap.copy.has_value(); };
  if (std::erase_if(next.swaps, converts) > 0) return next;
  return absl::FailedPreconditionError(absl::StrCat("the bucket \"", bucket->name, "\" is ", PlacementOf(*bucket),
                                                    ", and no conversion is under way: there is nothing to cancel"));
}

absl::StatusOr<ClusterState> PauseBucket(const ClusterState& state, BucketId source, BucketId copy, uint64_t pause) {
  if (state.FindShared(source) != nullptr) return absl::AbortedError("the bucket is shared with other sites by now");
  ClusterState next = state;
  const auto swap = std::ranges::find(next.swaps, source, &BucketSwap::source);
  if (swap == next.swaps.end() && copy == BucketId() && state.FindBucket(source) != nullptr) {
    next.swaps.push_back({.source = source, .pause = pause});
    return next;
  }
  if (swap == next.swaps.end() || swap->pause != 0 || !swap->copy.has_value() || swap->copy->id != copy) {
    return absl::AbortedError("the bucket has changed meanwhile");
  }
  swap->pause = pause;
  return next;
}

absl::StatusOr<ClusterState> ResumeBucket(const ClusterState& state, BucketId source, uint64_t pause) {
  ClusterState next = state;
  HENGE_ASSIGN_OR_RETURN(BucketSwap swap, TakePausedSwap(source, pause, &next));
  swap.pause = 0;
  if (swap.copy.has_value()) next.swaps.push_back(std::move(swap));
  return next;
}

absl::StatusOr<ClusterState> SwapBucket(const ClusterState& state, BucketId source, uint64_t pause) {
  ClusterState next = state;
  HENGE_ASSIGN_OR_RETURN(const BucketSwap swap, TakePausedSwap(source, pause, &next));
  Bucket& bucket = *std::ranges::find(next.buckets, source, &Bucket::id);
  bucket.first_id = bucket.lasting_id();
  if (swap.copy.has_value()) {
    bucket.id = swap.copy->id;
    bucket.tablets = swap.copy->tablets;
    if (state.level >= kLevelOfTablets) ++bucket.conversions;
  } else {
    HENGE_ASSIGN_OR_RETURN(bucket.id, TakeBucketId(&next));
  }
  std::ranges::sort(next.buckets, {}, &Bucket::id);
  return next;
}

ClusterState WithoutSwaps(ClusterState state) {
  state.swaps.clear();
  state.splits_paused = false;
  for (Bucket& bucket : state.buckets) {
    bucket.first_id = BucketId();
    bucket.conversions = 0;
    bucket.exchange = 0;
    bucket.tablets = bucket.tablets.Renewed(bucket.tablets.chosen_for());
  }
  return state;
}

}  // namespace henge
