// GaplessCopies tracks the partitions in which this owner's typed records are exactly as some batch has left them. Only
// such a copy may be cut (S30).
//
// Owned by the SiteShard; runs on its loop. A copy can have gaps, because an owner may miss a batch and apply the next,
// and because repairs bring single records. A copy is gapless once it has had the Merkle root of a majority, and has
// applied the batches that were pending then. It stays gapless until it misses a batch or takes a repair.
#pragma once

#include <map>
#include <vector>

#include "core/runtime/task_scope.h"
#include "sites/shard/shard_core.h"
#include "storage/records/store_engine.h"

namespace henge {

class GaplessCopies {
 public:
  // `core` must outlive this object.
  explicit GaplessCopies(ShardCore& core) : core_(core) {}

  // Returns true if this node's copy of `partition` may be cut. Otherwise it compares the copy with the other owners,
  // for as long as the calls continue.
  bool MayCut(PartitionId partition);
  // Notes that the store is committing `items`, which may change the roots being compared.
  void OnCommit(std::span<const CommitItem> items);
  RootCall::Reply Answer(const RootCall& call) const;

 private:
  using Version = std::pair<LayoutEpoch, uint64_t>;  // A partition's layout epoch, and its count of gaps.
  // One comparison of roots. It keeps several of this owner's roots, because under steady writes the owners pass
  // through the same roots at different times.
  struct Comparison {
    Version version;
    MonotonicTime begun_at = {};
    MonotonicTime wanted_at = {};
    MonotonicTime next_at = {};
    std::vector<uint64_t> own = {};  // This owner's most recent roots.
    std::map<MemberId, uint64_t> theirs = {};
    std::set<MemberId> equal = {};
    bool applies = false;  // True once a majority agrees, while Conclude() waits for the pending batches.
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
