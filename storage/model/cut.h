// Chooses a consistent cut of a partition: a set of owners' copies whose merge equals the partition as it was after one
// batch of writes (T52, docs/internals/design/0073-whole-batches.md).
//
// The functions do no I/O. The copies are made at different times, and an owner may miss batches. So each owner starts
// to track the batches that it applies before any owner makes a copy, and reports their range together with its copy.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/model/ring/cluster_state.h"

namespace henge {

// The range of write batches that one owner's copy of a partition holds. A batch's index is its position in the
// partition's sequence of batches.
struct BatchSpan {
  // The value of `needs` for a copy with records from batches that it can't identify.
  static constexpr uint64_t kUnordered = UINT64_MAX;

  uint64_t needs = 0;  // The copy has missed the batch before this index; 0 if it has missed none.
  uint64_t has = 0;    // The copy has all batches from `needs` to before this index, and perhaps more without a gap.

  bool operator==(const BatchSpan&) const = default;
};

// Returns how many of a partition's `owners` it takes to overlap every majority.
constexpr size_t CopiesOfCut(size_t owners) { return owners - owners / 2; }

// Returns, for each of `copies`, whether to merge it in order to get the latest consistent state of the partition (a
// cut). Returns nullopt if no set of at least `needed` copies merges into such a state.
std::optional<std::vector<bool>> ChooseCut(std::span<const BatchSpan> copies, size_t needed);

// Returns whether the copies that ChooseCut picks are sure to hold all acknowledged records of `bucket`, which may also
// be the internal bucket for the pages of collections. They are not if the write quorum is below a majority: an owner
// that served without a majority may then have the only copy of a write.
bool IsCutByBatches(const ClusterState& state, BucketId bucket);

}  // namespace henge
