// Counts the bytes of the keys and records in each partition of a store, before compression. Plans of moves need them,
// because one hash tag can make a partition far larger than the others. RocksDB's tables can't supply them, since they
// leave out the sizes of large values.
//
// Owned by the engine. Any thread may read and add. The counts are stored only now and then, so that a write costs no
// further row. A crash therefore loses the last changes, and the counts remain estimates.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"

namespace henge {

inline constexpr char kPartitionSizesPrefix[] = "sizes-";

class PartitionSizes {
 public:
  using Notes = std::vector<std::pair<std::string, std::string>>;  // names and values

  // Returns the count. It is below 0 if records were erased that it did not include.
  int64_t Of(PartitionId partition) const { return bytes_[partition.value()].load(std::memory_order_relaxed); }
  void Add(PartitionId partition, int64_t bytes);
  void Empty(PartitionId partition) { Add(partition, -Of(partition)); }

  // Notes that the counts include the records that the store had when it was opened. Before, none is to be stored.
  void SetComplete() { is_complete_.store(true); }
  // Returns whether the counts have changed since TakeNotes(): at all, or enough to store them during other work.
  bool HasChanged() const { return is_complete_.load() && changed_bytes_.load() > 0; }
  bool HasChangedMuch() const;
  // Returns the metadata rows that store all counts (docs/internals/FORMAT.md, "Metadata").
  Notes TakeNotes();
  // Sets all counts from such rows. Returns false, and changes nothing, if one is missing or malformed.
  bool Load(const Notes& notes);

 private:
  std::array<std::atomic<int64_t>, kPartitionCount> bytes_{};
  std::atomic<uint64_t> changed_bytes_{0};  // The sum of all changes since TakeNotes(), without their signs.
  std::atomic<uint64_t> noted_bytes_{0};    // The sum of all counts in the stored rows.
  std::atomic<bool> is_complete_{false};
};

}  // namespace henge
