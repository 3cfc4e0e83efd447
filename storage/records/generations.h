// The generation of each partition in a store. Dropping a partition raises its generation, which hides all its records
// with one write (P46). Compactions then remove the records.
//
// The engine's commit worker changes the generations; any thread may read them.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/base/limits.h"

namespace henge {

inline constexpr char kGenerationsName[] = "generations";

class Generations {
 public:
  // Describes the records of dropped partitions that table files may still hold.
  struct Leftovers {
    uint64_t dropped_at_s = 0;  // The Unix time of the last drop. Tables written later hold no such records.
    uint64_t bytes = 0;         // An estimate of their size.
  };

  uint32_t Of(PartitionId partition) const { return of_partition_[partition.value()].load(std::memory_order_acquire); }
  // The same for a record that is about to be written. The partition is no longer vacant then.
  uint32_t OfNewRecord(PartitionId partition);
  // Whether the key's partition was dropped by this process, and has got no record since. All its records are hidden.
  bool IsVacant(std::string_view storage_key) const;
  // To be called between the write of a drop and Load(), so that no record of the new generation can come first.
  void NoteVacant(PartitionId partition) { vacant_[partition.value()].store(true); }
  // Returns the generation of a storage key's partition, or 0 for a metadata key.
  uint32_t OfKey(std::string_view storage_key) const;
  // Returns whether a drop has hidden this stored record. A damaged record is never hidden: its generation is unknown.
  bool Hides(std::string_view storage_key, std::string_view value) const;

  Leftovers leftovers() const { return {dropped_at_s_.load(), leftover_bytes_.load()}; }
  // Records that compactions have removed all table files written at or before `dropped_at_s`. Any thread may call
  // this.
  void NoteRemoved(uint64_t dropped_at_s) { removed_until_s_.store(dropped_at_s); }
  bool has_leftovers() const { return removed_until_s_.load() < dropped_at_s_.load(); }

  // Returns the metadata value (docs/internals/FORMAT.md, "Metadata") that the engine must store in order to drop the
  // partitions `dropped`, whose records take `bytes` bytes. This object doesn't change until Load() gets that value.
  std::string EncodeAfter(std::span<const PartitionId> dropped, uint64_t bytes, uint64_t now_s) const;
  // Sets the generations from `note`, a result of EncodeAfter() that is already durable. Returns DATA_LOSS if `note` is
  // malformed.
  absl::Status Load(std::string_view note);

 private:
  std::array<std::atomic<uint32_t>, kPartitionCount> of_partition_{};
  std::array<std::atomic<bool>, kPartitionCount> vacant_{};
  std::atomic<uint64_t> dropped_at_s_{0};
  std::atomic<uint64_t> leftover_bytes_{0};
  std::atomic<uint64_t> removed_until_s_{0};
};

}  // namespace henge
