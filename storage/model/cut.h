// Chooses a consistent cut of a partition: a set of owners' copies whose merge is the partition as it was after one
// batch (T52, docs/internals/design/0073-whole-batches.md).
//
// Pure. The copies are made at different times, and an owner may miss batches. So each owner tracks its batches from
// before the first copy is made, and reports their span with its own copy.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/model/ring/cluster_state.h"

namespace henge {

// The batches that one copy holds. Batches are numbered by the indexes of their entries.
struct BatchSpan {
  // The value of `needs` for a copy with records from batches that it can't identify.
  static constexpr uint64_t kUnordered = UINT64_MAX;

  uint64_t needs = 0;  // The copy has missed the batch before this index; 0 if it has missed none.
  uint64_t has = 0;    // The copy has all batches from `needs` to before this index, and perhaps more without a gap.

  bool operator==(const BatchSpan&) const = default;
};

// Returns how many of a partition's `owners` it takes to overlap every majority.
constexpr size_t CopiesOfCut(size_t owners) { return owners - owners / 2; }

// Returns, for each of `copies`, whether it belongs to the latest cut. Returns nullopt if no `needed` copies form a
// cut.
std::optional<std::vector<bool>> ChooseCut(std::span<const BatchSpan> copies, size_t needed);

// Returns whether a cut holds all acknowledged records of this bucket, or bucket of pages. It may not if W is below a
// majority, because an owner that served alone may then have the only copy.
bool IsCutByBatches(const ClusterState& state, BucketId bucket);

}  // namespace henge
