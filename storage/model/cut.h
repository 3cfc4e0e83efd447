// A cut of a partition: copies of its owners whose merge is the partition as it was after one of its batches (T52,
// docs/internals/design/0073-whole-batches.md).
//
// Pure. The copies are made at different times, and an owner may miss batches. So each owner follows its batches from
// some time before the first copy is made, and tells their span with its own copy.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/model/ring/cluster_state.h"

namespace henge {

// By the indexes of entries.
struct BatchSpan {
  // For `needs`: the copy has records of batches that it can't name.
  static constexpr uint64_t kUnordered = UINT64_MAX;

  uint64_t needs = 0;  // it has missed the batch before this one; 0: it has missed none
  uint64_t has = 0;    // from there on it has all batches before this one, and perhaps further ones without a gap

  bool operator==(const BatchSpan&) const = default;
};

// How many of a partition's `owners` meet each majority.
constexpr size_t CopiesOfCut(size_t owners) { return owners - owners / 2; }

// Marks the `copies` that make the latest cut. None if no `needed` of them make one.
std::optional<std::vector<bool>> ChooseCut(std::span<const BatchSpan> copies, size_t needed);

// Whether a cut has all acknowledged records of this bucket, or of its pages. With a lower W than a majority, an owner
// that has served alone may have the only copy.
bool IsCutByBatches(const ClusterState& state, BucketId bucket);

}  // namespace henge
