// CopyAttempt is one attempt of a conversion or a split. It copies keys into other partitions while clients change
// them, and then switches over to the copy (T48, docs/internals/design/0076-swaps.md).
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

  // Returns OK once the copy has replaced the source. Retries after failures for as long as it has missed no change and
  // the cluster state still wants the copy. Returns RESOURCE_EXHAUSTED if a disk has no space for the copy of a split.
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
  // Copies one round of changes. Returns true if so few are left that the pause may begin.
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
  MonotonicTime next_changes_;  // Until this time the first pass copies only pages, and no changes.
};

}  // namespace henge
