// GaplessCopies tracks the partitions in which this owner's copy is *gapless*: it has all batches of typed records up
// to some batch, and nothing of later ones. Only such a copy may be shipped to another site as a consistent cut (S30).
//
// Owned by the SiteShard; runs on its loop. A copy can have gaps, because an owner may miss a batch and apply the next,
// and because repairs bring single records. A copy counts as gapless once its Merkle root has equalled that of a
// majority, and it has applied the batches that it had received by then. It stays gapless until it misses a batch or
// takes a repair.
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

  // Returns true if this node's copy of `partition` is known to be consistent, so that it may be shipped to another
  // site. Otherwise it compares the copy with the other owners in the background, for as long as the caller keeps
  // asking.
  bool MayCut(PartitionId partition);
  // Notes that the store is committing `items`, which may change the roots being compared.
  void OnCommit(std::span<const CommitItem> items);
  RootCall::Reply Answer(const RootCall& call) const;

 private:
  // A partition's layout epoch, and how often this copy has missed a batch or taken a repair.
  using Version = std::pair<LayoutEpoch, uint64_t>;
  // One comparison of this owner's Merkle root with those of the other owners. It keeps several of this owner's roots,
  // because under steady writes the owners pass through the same roots at different times.
  struct Comparison {
    Version version;
    MonotonicTime begun_at = {};
    MonotonicTime wanted_at = {};
    MonotonicTime next_at = {};
    std::vector<uint64_t> own = {};  // This owner's most recent roots.
    std::map<MemberId, uint64_t> theirs = {};
    std::set<MemberId> equal = {};
    // True once a majority has equal roots, while Conclude() waits for the received batches to be applied.
    bool applies = false;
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
