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

// Returns the split in progress if its lower target is `low`, or else null.
const TabletSplit* FindSplit(const ClusterState& state, PartitionId low);
// Returns the first bucket that takes part in the split in progress, or null if there is none.
const Bucket* FindSplittingBucket(const ClusterState& state);

// Returns why this bucket's tablets can't split at present, or OK. It doesn't check for another split in progress.
absl::Status CheckMaySplit(const ClusterState& state, const Bucket& bucket);

// Begins to split the bucket's tablet in `partition`, and chooses the targets. Stored buckets with the same tablets
// split together, so that MOVE keeps working between them. A cache splits alone. `middle` becomes TabletSplit::middle,
// but is ignored before kLevelOfUnevenSplits.
absl::StatusOr<ClusterState> BeginSplit(const ClusterState& state, BucketId bucket, PartitionId partition,
                                        const ShardCounts& shards, SplitGoal goal = SplitGoal::kEvenLoad,
                                        uint16_t middle = 0);
absl::StatusOr<ClusterState> CancelSplit(const ClusterState& state, PartitionId low);

// A split pauses its tablet as a swap pauses its bucket (T47). ResumeTablet() and CompleteSplit() return ABORTED unless
// `pause` is still the current pause.
absl::StatusOr<ClusterState> PauseTablet(const ClusterState& state, PartitionId low, uint64_t pause);
absl::StatusOr<ClusterState> ResumeTablet(const ClusterState& state, PartitionId low, uint64_t pause);
absl::StatusOr<ClusterState> CompleteSplit(const ClusterState& state, PartitionId low, uint64_t pause);

// Pauses or resumes all splitting, for an operator. Pausing also cancels the split in progress, which would hold up
// reaping. Returns FAILED_PRECONDITION if nothing would change.
absl::StatusOr<ClusterState> PauseSplits(const ClusterState& state, bool paused);

}  // namespace henge
