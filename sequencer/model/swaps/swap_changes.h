// The steps by which a successor replaces a bucket, as functions from one cluster state to the next (T47).
//
// Pure. ABORTED always means that another step has come first.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/tablet_choice.h"

namespace henge {

// Returns whether the bucket, or one of its tablets, is paused and so runs no commands.
bool IsPaused(const ClusterState& state, BucketId id);
// Returns whether a job for this bucket and partition must wait, or go elsewhere (T47, T60).
bool IsClosedToJobs(const ClusterState& state, BucketId id, PartitionId partition);
// Returns whether the bucket's tablets have split since `earlier`, or are paused for a split.
bool HasSplitSince(const ClusterState& state, const Bucket& earlier);
// Returns whether the bucket `id` was dropped, and another bucket has its `name`.
bool HasGivenWay(const ClusterState& state, BucketId id, std::string_view name);

// The placement that a conversion gives a bucket. Unless tablets are asked for, any spread bucket will do.
struct ConversionGoal {
  bool together = false;
  TabletWish tablets = {};
};

// Returns the tablets for the copy that a conversion would make, or why the bucket can't be converted. Returns
// ALREADY_EXISTS if the bucket already meets the goal.
absl::StatusOr<TabletMap> PlanConversion(const ClusterState& state, std::string_view name, const ConversionGoal& goal);
// Adds the swap and its copy. Fails like PlanConversion(), and with ALREADY_EXISTS if the copy already exists.
absl::StatusOr<ClusterState> BeginConversion(const ClusterState& state, std::string_view name,
                                             const ConversionGoal& goal = {});
// Drops the conversion's copy. Returns FAILED_PRECONDITION if there is none.
absl::StatusOr<ClusterState> CancelConversion(const ClusterState& state, std::string_view name);

// Pauses `source`. `copy` names the copy of its conversion. If `copy` is 0, this begins a swap for an empty successor.
absl::StatusOr<ClusterState> PauseBucket(const ClusterState& state, BucketId source, BucketId copy, uint64_t pause);
// These two end the pause, unless it has ended already. ResumeBucket() keeps the source, and SwapBucket() replaces it
// with its successor.
absl::StatusOr<ClusterState> ResumeBucket(const ClusterState& state, BucketId source, uint64_t pause);
absl::StatusOr<ClusterState> SwapBucket(const ClusterState& state, BucketId source, uint64_t pause);

// Returns the state for clients, which know nothing of swaps and splits.
ClusterState WithoutSwaps(ClusterState state);

}  // namespace henge
