// The sizes of the partitions that one member owns. Keys with one hash tag lie in one partition, so a few partitions
// may be far above the average.
//
// A pure value.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "core/model/ring/ring.h"

namespace henge {

class OwnedSizes {
 public:
  struct One {
    PartitionId partition;
    uint64_t bytes = 0;
  };

  static OwnedSizes Of(const Ring& ring, MemberId member, const std::function<uint64_t(PartitionId)>& bytes_of) {
    OwnedSizes sizes;
    for (uint16_t p = 0; p < kPartitionCount; ++p) {
      const PartitionId partition(p);
      const uint64_t bytes = bytes_of(partition);
      if (bytes == 0 || !ring.IsOwner(partition, member)) continue;
      sizes.used_.push_back({partition, bytes});
      sizes.bytes_ += bytes;
    }
    if (sizes.used_.empty()) return sizes;
    for (uint16_t p = 0; p < kPartitionCount; ++p) sizes.owned_ += ring.IsOwner(PartitionId(p), member) ? 1 : 0;
    return sizes;
  }

  // Returns the partitions that are not empty, ascending.
  const std::vector<One>& used() const { return used_; }
  // Returns the average size of all owned partitions, including the empty ones.
  uint64_t Average() const { return owned_ == 0 ? 0 : bytes_ / owned_; }
  // Returns the `count_max` largest partitions of those with at least `bytes_min`.
  std::map<PartitionId, uint64_t> Largest(uint64_t bytes_min, size_t count_max) const {
    std::vector<One> large;
    for (const One& one : used_) {
      if (one.bytes >= bytes_min) large.push_back(one);
    }
    std::ranges::stable_sort(large, std::greater(), &One::bytes);
    large.resize(std::min(large.size(), count_max));
    std::map<PartitionId, uint64_t> sizes;
    for (const One& one : large) sizes[one.partition] = one.bytes;
    return sizes;
  }

 private:
  std::vector<One> used_;
  uint64_t bytes_ = 0;
  uint64_t owned_ = 0;
};

}  // namespace henge
