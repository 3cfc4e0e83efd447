// LargeTablets finds this node's tablets that exceed the size limit, and the slot at which each should split
// (docs/internals/design/0078-splits.md).
//
// Owned by the SplitDriver; runs on the control loop. It samples such a tablet's records in this node's own store, and
// keeps the result until the tablet's size has changed.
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
    uint64_t bytes = 0;  // The size of the partition's records when they were sampled.
    MonotonicTime sampled_at = {};
    // `middle` is the slot at which to split the tablet. If nearly all bytes lie in one slot, no split helps, and
    // `large_slot` describes that slot instead. At most one of the two is set.
    std::optional<uint16_t> middle = {};
    std::optional<LargeSlot> large_slot = {};
  };

  // `bytes_of` returns the size of a partition's tablets in this node's store. `parts` must outlive this object.
  using BytesFn = std::function<uint64_t(PartitionId)>;
  LargeTablets(const SwapParts& parts, uint64_t bytes_max, BytesFn bytes_of)
      : parts_(parts), bytes_max_(bytes_max), bytes_of_(std::move(bytes_of)) {}

  // Checks the tablets of which this node is the first owner. Calls must not overlap.
  Task<void> Update(RingPtr ring);
  void Forget() { findings_.clear(); }
  // Returns the result of the last Update(), largest tablet first.
  const std::vector<Finding>& findings() const { return findings_; }

 private:
  // Returns what the last Update() has found for `tablet`. Returns null if it found nothing, if its sample is too old,
  // or if the present size `bytes` differs too much from the size then.
  const Finding* FindCurrent(const Tablet& tablet, uint64_t bytes) const;
  // Samples the tablet's records, and sets `finding->middle` or `finding->large_slot`.
  Task<absl::Status> Sample(RingPtr ring, Finding* finding) const;

  const SwapParts& parts_;
  const uint64_t bytes_max_;
  const BytesFn bytes_of_;
  std::vector<Finding> findings_;
};

}  // namespace henge
