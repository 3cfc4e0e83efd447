// Keeps the Merkle leaves of all partitions in memory: the contents of the leaves' column family as of the last synced
// batch.
//
// Owned by the engine. The commit worker is the only writer. Any thread may read, and never sees half of a leaf. For an
// instant it may see only some leaves of a batch. Anti-entropy handles that like a write in flight. Memory grows with
// the number of leaves that were ever set. It is 3 MB for 10^5 records, 12 MB for 10^6, and 45 MB if all leaves are in
// use.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/model/trees/merkle.h"

namespace henge {

class LeafTable {
 public:
  LeafTable();
  ~LeafTable();

  uint64_t Root(PartitionId partition) const { return roots_[partition.value()].load(std::memory_order_relaxed); }
  // The root with all deltas that are announced.
  uint64_t NewestRoot(PartitionId partition) const {
    return newest_roots_[partition.value()].load(std::memory_order_relaxed);
  }
  uint64_t Leaf(LeafId leaf) const;
  // Whether any leaf of the partition was ever set.
  bool Has(PartitionId partition) const { return SlotsOf(partition) != nullptr; }
  PartitionTree Tree(PartitionId partition) const;

  // A batch with this delta is on its way to the writer. Any thread.
  void Announce(PartitionId partition, uint64_t delta) {
    newest_roots_[partition.value()].fetch_xor(delta, std::memory_order_relaxed);
  }

  // For the writer only.
  void Set(LeafId leaf, uint64_t hash);
  // The same for a change whose delta was announced.
  void SetAnnounced(LeafId leaf, uint64_t hash);
  void Clear();

 private:
  class Slots;

  const Slots* SlotsOf(PartitionId partition) const {
    return partitions_[partition.value()].load(std::memory_order_acquire);
  }

  std::array<std::atomic<uint64_t>, kPartitionCount> roots_{};
  std::array<std::atomic<uint64_t>, kPartitionCount> newest_roots_{};
  std::array<std::atomic<Slots*>, kPartitionCount> partitions_{};  // owned; null: no leaf was ever set
};

}  // namespace henge
