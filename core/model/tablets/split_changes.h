// The steps of a tablet's split, as functions from one cluster state to the next
// (docs/internals/design/0078-splits.md).
//
// Pure. A split is named by its lower target. ABORTED always means that another step has come first.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/tablet_balance.h"

namespace henge {

// Null if that split is not under way.
const TabletSplit* FindSplit(const ClusterState& state, PartitionId low);
// The first of the buckets that take part in the split under way; null if there is none.
const Bucket* FindSplittingBucket(const ClusterState& state);

// Why this bucket's tablets can't split for now. Another split is no such reason.
absl::Status CheckMaySplit(const ClusterState& state, const Bucket& bucket);

// Chooses the targets for the bucket's tablet in `partition`. Stored buckets with the same tablets split together, so
// that MOVE goes on working between them. A cache splits alone. `middle` is as in TabletSplit; before
// kLevelOfUnevenSplits it is ignored.
absl::StatusOr<ClusterState> BeginSplit(const ClusterState& state, BucketId bucket, PartitionId partition,
                                        const ShardCounts& shards, SplitGoal goal = SplitGoal::kEvenLoad,
                                        uint16_t middle = 0);
absl::StatusOr<ClusterState> CancelSplit(const ClusterState& state, PartitionId low);

// As for a swap (T47): the last two end the pause if it is still that one.
absl::StatusOr<ClusterState> PauseTablet(const ClusterState& state, PartitionId low, uint64_t pause);
absl::StatusOr<ClusterState> ResumeTablet(const ClusterState& state, PartitionId low, uint64_t pause);
absl::StatusOr<ClusterState> CompleteSplit(const ClusterState& state, PartitionId low, uint64_t pause);

// An operator's order. To pause also cancels the split under way, which would hold up reaping. FAILED_PRECONDITION if
// nothing would change.
absl::StatusOr<ClusterState> PauseSplits(const ClusterState& state, bool paused);

}  // namespace henge
