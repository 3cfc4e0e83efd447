// Knows in which partitions this owner's typed records are as one of the batches has left them (S30).
//
// Owned by the SiteShard, on its loop. An owner may miss a batch and apply the next, and repairs bring single records.
// A copy has no such gap once it has had the Merkle root of a majority, and has applied what was pending then. It stays
// so until it misses a batch or takes a repair.
#pragma once

#include <map>
#include <vector>

#include "core/runtime/task_scope.h"
#include "sites/shard/shard_core.h"
#include "storage/records/store_engine.h"

namespace henge {

class GaplessCopies {
 public:
  // `core` outlives it.
  explicit GaplessCopies(ShardCore& core) : core_(core) {}

  // If not, it compares with the other owners for as long as somebody keeps asking.
  bool MayCut(PartitionId partition);
  // The store is committing a batch.
  void OnCommit(std::span<const CommitItem> items);
  RootCall::Reply Answer(const RootCall& call) const;

 private:
  using Version = std::pair<LayoutEpoch, uint64_t>;  // with the count of gaps
  // Under steady writes the owners pass through the same roots at different times.
  struct Comparison {
    Version version;
    MonotonicTime begun_at = {};
    MonotonicTime wanted_at = {};
    MonotonicTime next_at = {};
    std::vector<uint64_t> own = {};  // the last ones
    std::map<MemberId, uint64_t> theirs = {};
    std::set<MemberId> equal = {};
    bool applies = false;  // it waits for the pending batches
  };

  Version VersionOf(PartitionId partition) const { return {core_.ring->Epoch(partition), core_.count_gaps(partition)}; }
  bool IsTrusted(PartitionId partition) const;
  bool NeedsNoMajority(PartitionId partition) const;
  Task<void> Run();
  Task<void> Ask(MemberId owner, RootCall call);
  Task<void> CompareSoon(std::set<PartitionId> partitions);
  void Compare(PartitionId partition);
  Task<void> Conclude(PartitionId partition, Version version);

  ShardCore& core_;
  std::map<PartitionId, Version> gapless_;
  std::map<PartitionId, Comparison> comparisons_;
  std::set<MemberId> asked_;
  bool runs_ = false;
  TaskScope tasks_;
};

}  // namespace henge
