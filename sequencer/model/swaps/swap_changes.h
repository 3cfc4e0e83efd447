// The steps of a *swap*, in which a new bucket (the successor) replaces a bucket. Each step is a function from one
// cluster state to the next (T47).
//
// The functions have no side effects. ABORTED always means that a competing step has changed the cluster state first.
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

// The placement to which a bucket is to be converted: all keys together in one partition, or spread over the nodes. If
// `tablets` asks for none, every spread placement meets the goal.
struct ConversionGoal {
  bool together = false;
  TabletWish tablets = {};
};

// Returns the tablets for the copy that a conversion would make, or why the bucket can't be converted. Returns
// ALREADY_EXISTS if the bucket already meets the goal.
absl::StatusOr<TabletMap> PlanConversion(const ClusterState& state, std::string_view name, const ConversionGoal& goal);
// Creates the bucket into which the conversion copies the keys, and records that this copy will replace the bucket
// `name`. Fails like PlanConversion(), and with ALREADY_EXISTS if the copy already exists.
absl::StatusOr<ClusterState> BeginConversion(const ClusterState& state, std::string_view name,
                                             const ConversionGoal& goal = {});
// Drops the conversion's copy. Returns FAILED_PRECONDITION if there is none.
absl::StatusOr<ClusterState> CancelConversion(const ClusterState& state, std::string_view name);

// Pauses the commands on `source`, so that another bucket can replace it. `copy` is the bucket that a conversion has
// filled for that purpose, or 0 if the replacement is to be an empty bucket.
absl::StatusOr<ClusterState> PauseBucket(const ClusterState& state, BucketId source, BucketId copy, uint64_t pause);
// These two end the pause, unless it has ended already. ResumeBucket() keeps the source, and SwapBucket() replaces it
// with its successor.
absl::StatusOr<ClusterState> ResumeBucket(const ClusterState& state, BucketId source, uint64_t pause);
absl::StatusOr<ClusterState> SwapBucket(const ClusterState& state, BucketId source, uint64_t pause);

// Returns `state` without the swaps and splits in progress. Clients get this form, because they know of neither.
ClusterState WithoutSwaps(ClusterState state);

}  // namespace henge
