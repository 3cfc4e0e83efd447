// CopyAttempt is one attempt to convert a bucket to another layout, or to split a tablet. It copies keys into other
// partitions while clients keep changing the keys, and then switches over to the copy (T48,
// docs/internals/design/0076-swaps.md).
//
// Lives in a coroutine of its driver, on the control loop. A concurrent second attempt does no harm.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "coordinator/swaps/key_copier.h"

namespace henge {

class CopyAttempt {
 public:
  // `progress` must outlive the attempt.
  CopyAttempt(CopyPlan plan, ConversionProgress* progress);

  // Returns OK once the copy has replaced the source. Failed steps are retried, unless the attempt may have missed a
  // write, or the conversion or split was cancelled. Returns RESOURCE_EXHAUSTED if a disk has no space for the copy of
  // a split.
  Task<absl::Status> Run();

 private:
  // A shard of an owner that tracks changed keys for this attempt. The optional fields mean the same as in SwapCall.
  struct Owner {
    MemberId id;
    std::optional<uint16_t> shard = {};
    std::optional<PartitionId> partition = {};
    uint64_t taken = 0;  // The number of changes already taken from this owner.
  };

  Completion<absl::StatusOr<SwapAnswer>> Ask(const Owner& owner, SwapStep step, MonotonicTime deadline) const;
  // If one of the steps below returns FAILED_PRECONDITION, the attempt ends.
  Task<absl::Status> Track();
  Task<absl::Status> CopyNextPage();
  // Copies the keys that have changed since the last call. Returns true if they were so few that clients may be paused
  // for the final switch.
  Task<absl::StatusOr<bool>> CatchUp();
  // Fetches a round of changed keys from the owners, and copies them unless there are fewer than `least`. Returns the
  // largest backlog of any owner, counting both the keys fetched and those left. After a failure, no step that has
  // already succeeded is repeated.
  Task<absl::StatusOr<uint64_t>> CopyChanges(SwapStep step, MonotonicTime latest = MonotonicTime::max(),
                                             uint64_t least = 0);
  Task<absl::Status> CopyNotedChanges(MonotonicTime latest);
  // Pauses the source, copies the last changes, and ends the pause. Returns true if the copy has replaced the source.
  Task<absl::StatusOr<bool>> Finish();
  Task<absl::Status> CopyLastChanges(uint64_t pause);

  const CopyPlan plan_;
  const SwapParts& parts_ = plan_.parts;
  ConversionProgress& progress_;
  std::unique_ptr<KeyCopier> copier_;
  std::vector<Owner> owners_;
  ChangedKeys changed_;  // The keys that were fetched from the owners and are not copied yet.
  uint64_t backlog_max_;
  MonotonicTime next_pause_;
  // Until this time the initial pass over all keys copies no keys that have changed again, so that the pass keeps
  // advancing.
  MonotonicTime next_changes_;
};

}  // namespace henge
