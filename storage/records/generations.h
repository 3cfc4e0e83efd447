// The generation of each partition in a store. It rises when the store drops the partition, which hides all its
// records in one write (P46). Compactions then remove them.
//
// The engine's commit worker changes it; any thread may read.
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
  // The rows of dropped partitions that tables may still hold.
  struct Leftovers {
    uint64_t dropped_at_s = 0;  // Unix time of the last drop; later tables hold none
    uint64_t bytes = 0;         // about
  };

  uint32_t Of(PartitionId partition) const { return of_partition_[partition.value()].load(std::memory_order_acquire); }
  // The generation of a storage key's partition; 0 for metadata.
  uint32_t OfKey(std::string_view storage_key) const;
  // A damaged record is never hidden, since its generation is unknown.
  bool Hides(std::string_view storage_key, std::string_view value) const;

  Leftovers leftovers() const { return {dropped_at_s_.load(), leftover_bytes_.load()}; }
  // No table of `dropped_at_s` or before is left. Any thread.
  void NoteRemoved(uint64_t dropped_at_s) { removed_until_s_.store(dropped_at_s); }
  bool has_leftovers() const { return removed_until_s_.load() < dropped_at_s_.load(); }

  // The note (docs/internals/FORMAT.md, "Metadata") once these partitions, with so many bytes, are dropped too.
  std::string EncodeAfter(std::span<const PartitionId> dropped, uint64_t bytes, uint64_t now_s) const;
  // Takes a note that is durable. DATA_LOSS if it has another form.
  absl::Status Load(std::string_view note);

 private:
  std::array<std::atomic<uint32_t>, kPartitionCount> of_partition_{};
  std::atomic<uint64_t> dropped_at_s_{0};
  std::atomic<uint64_t> leftover_bytes_{0};
  std::atomic<uint64_t> removed_until_s_{0};
};

}  // namespace henge
