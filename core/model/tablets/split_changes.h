// The steps of a tablet's split, as functions from one cluster state to the next
// (docs/internals/design/0078-splits.md).
//
// The functions have no side effects. A split copies one tablet into two target partitions, and is identified by `low`,
// the target that gets the lower slots. ABORTED always means that another step has changed the split first.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/tablet_balance.h"

namespace henge {

// Returns the split in progress if `low` is the partition that gets its lower slots, or else null.
const TabletSplit* FindSplit(const ClusterState& state, PartitionId low);
// Returns the first bucket that takes part in the split in progress, or null if there is none.
const Bucket* FindSplittingBucket(const ClusterState& state);

// Returns why this bucket's tablets can't split at present, or OK. It doesn't check for another split in progress.
absl::Status CheckMaySplit(const ClusterState& state, const Bucket& bucket);

// Begins to split the bucket's tablet in `partition`, and chooses the two partitions that will take its keys. All
// buckets with the same tablets split together, so that the Redis command MOVE keeps working between them. Only a cache
// splits by itself. `middle` is the first slot of the upper new tablet, or 0 to halve the slots. It is ignored before
// kLevelOfUnevenSplits.
absl::StatusOr<ClusterState> BeginSplit(const ClusterState& state, BucketId bucket, PartitionId partition,
                                        const ShardCounts& shards, SplitGoal goal = SplitGoal::kEvenLoad,
                                        uint16_t middle = 0);
absl::StatusOr<ClusterState> CancelSplit(const ClusterState& state, PartitionId low);

// These functions stop and resume the clients' commands on the splitting tablet, so that its last changes can be copied
// (T47). `pause` is a number that identifies one such stop. ResumeTablet() and CompleteSplit() return ABORTED unless
// the tablet is still paused under that number.
absl::StatusOr<ClusterState> PauseTablet(const ClusterState& state, PartitionId low, uint64_t pause);
absl::StatusOr<ClusterState> ResumeTablet(const ClusterState& state, PartitionId low, uint64_t pause);
absl::StatusOr<ClusterState> CompleteSplit(const ClusterState& state, PartitionId low, uint64_t pause);

// Pauses or resumes all splitting, for an operator. Pausing also cancels the split in progress, because an unfinished
// split would hold up the garbage collection of tombstones. Returns FAILED_PRECONDITION if nothing would change.
absl::StatusOr<ClusterState> PauseSplits(const ClusterState& state, bool paused);

}  // namespace henge
