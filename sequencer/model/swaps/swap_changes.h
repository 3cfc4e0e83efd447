// The steps by which a bucket gives way to a successor, as functions from one cluster state to the next (T47).
//
// Pure. ABORTED always means that another step has come first.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/tablet_choice.h"

namespace henge {

// Whether the bucket, or one of its tablets, runs no commands for now.
bool IsPaused(const ClusterState& state, BucketId id);
// Whether a job for this bucket and partition has to wait, or to go elsewhere (T47, T60).
bool IsClosedToJobs(const ClusterState& state, BucketId id, PartitionId partition);
// Whether the bucket has other tablets than it had `earlier`, or is about to get them.
bool HasSplitSince(const ClusterState& state, const Bucket& earlier);
// Whether the bucket with this id has had to give its name to another.
bool HasGivenWay(const ClusterState& state, BucketId id, std::string_view name);

// The placement that a conversion gives a bucket. Unless tablets are asked for, any spread bucket will do.
struct ConversionGoal {
  bool together = false;
  TabletWish tablets = {};
};

// The tablets of the bucket's copy, or why it can have none. ALREADY_EXISTS: the bucket is what the goal says.
absl::StatusOr<TabletMap> PlanConversion(const ClusterState& state, std::string_view name, const ConversionGoal& goal);
// Adds the swap with its copy. Errors as above; ALREADY_EXISTS also if it has such a copy.
absl::StatusOr<ClusterState> BeginConversion(const ClusterState& state, std::string_view name,
                                             const ConversionGoal& goal = {});
// Drops the copy. FAILED_PRECONDITION: there is none.
absl::StatusOr<ClusterState> CancelConversion(const ClusterState& state, std::string_view name);

// `copy` is that of the source's conversion. Without one, this begins a swap for an empty successor.
absl::StatusOr<ClusterState> PauseBucket(const ClusterState& state, BucketId source, BucketId copy, uint64_t pause);
// These two end the pause, if it is still that one: with the source, or with its successor.
absl::StatusOr<ClusterState> ResumeBucket(const ClusterState& state, BucketId source, uint64_t pause);
absl::StatusOr<ClusterState> SwapBucket(const ClusterState& state, BucketId source, uint64_t pause);

// For clients, which know no swaps and no splits.
ClusterState WithoutSwaps(ClusterState state);

}  // namespace henge
