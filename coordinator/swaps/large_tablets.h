// Finds this node's tablets that are above the size limit, and where each should split
// (docs/internals/design/0078-splits.md).
//
// Owned by the SplitDriver; runs on the control loop. It reads a sample of such a tablet's records from this node's own
// store, and keeps the result until the tablet's size has changed.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "coordinator/swaps/split_status.h"
#include "coordinator/swaps/swap_parts.h"

namespace henge {

class LargeTablets {
 public:
  struct Finding {
    BucketId bucket;
    Tablet tablet;
    uint64_t bytes = 0;  // of the partition's records, when they were sampled
    MonotonicTime sampled_at = {};
    // At most one of these two is set. A tablet has no middle if nearly all of its bytes lie in one slot.
    std::optional<uint16_t> middle = {};
    std::optional<LargeSlot> large_slot = {};
  };

  // `parts` outlives it. `bytes_of` gives the size of a partition's tablets in this node's store.
  using BytesFn = std::function<uint64_t(PartitionId)>;
  LargeTablets(const SwapParts& parts, uint64_t bytes_max, BytesFn bytes_of)
      : parts_(parts), bytes_max_(bytes_max), bytes_of_(std::move(bytes_of)) {}

  // Looks at the tablets of which this node is the first owner. One call runs at a time.
  Task<void> Update(RingPtr ring);
  void Forget() { findings_.clear(); }
  // Returns the result of the last update, the largest tablet first.
  const std::vector<Finding>& findings() const { return findings_; }

 private:
  // Returns null unless the last update has a finding that is still good for a tablet of this size.
  const Finding* FindCurrent(const Tablet& tablet, uint64_t bytes) const;
  // Fills in the middle or the large slot.
  Task<absl::Status> Sample(RingPtr ring, Finding* finding) const;

  const SwapParts& parts_;
  const uint64_t bytes_max_;
  const BytesFn bytes_of_;
  std::vector<Finding> findings_;
};

}  // namespace henge
