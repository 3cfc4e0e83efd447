#include "coordinator/swaps/key_copier.h"

#include <algorithm>

#include "core/model/tablets/split_changes.h"

namespace henge {
namespace {

constexpr Duration kCopyStepTime = std::chrono::seconds(10);

}  // namespace

PartitionId CopyPlan::partition(size_t index) const {
  return copy.has_value() ? source.tablets[index].partition : split()->source.partition;
}

std::vector<PartitionId> CopyPlan::TrackedPartitions() const {
  if (source.cache.has_value() && !copy.has_value()) return {partition(0), split()->low, split()->high};
  std::vector<PartitionId> all(partitions());
  for (size_t i = 0; i < all.size(); ++i) all[i] = partition(i);
  if (source.cache.has_value() && copy.has_value()) {
    for (size_t i = 0; i < copy->tablets.size(); ++i) all.push_back(copy->tablets[i].partition);
  }
  return all;
}

SwapCall CopyPlan::Call(SwapStep step) const {
  if (copy.has_value()) return {step, source.id, number};
  return {.step = step, .source = BucketId(), .number = number, .split = split()->low, .partition = partition(0)};
}

absl::Status CopyPlan::CheckGoesOn() const {
  const RingPtr ring = parts.ring();
  const ClusterState& state = ring->state();
  const bool has_ended =
      copy.has_value() ? state.FindSwap(copy->id) == nullptr : FindSplit(state, split()->low) == nullptr;
  if (parts.stopped || has_ended) return absl::FailedPreconditionError("it has ended");
  for (const PartitionId one : tracked) {
    if (ring->Epoch(one) != first_ring->Epoch(one) || ring->MoveOf(one) != nullptr)
      return absl::FailedPreconditionError("the bucket's partition moves to other members");
  }
  return absl::OkStatus();
}

MonotonicTime CopyPlan::StepDeadline(MonotonicTime latest) const {
  return std::min(parts.env.clock.Now() + kCopyStepTime, latest);
}

}  // namespace henge
