// One attempt to copy keys into other partitions while clients change them, and to make the copy count: that of a
// conversion or of a split (T48, docs/internals/design/0076-swaps.md).
//
// Lives in a coroutine of its driver, on the control loop. A second attempt beside this one does no harm.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "coordinator/swaps/key_copier.h"

namespace henge {

class CopyAttempt {
 public:
  // `progress` outlives it.
  CopyAttempt(CopyPlan plan, ConversionProgress* progress);

  // OK once the copy counts. It waits out failures for as long as it has missed no change, and the cluster state wants
  // the copy. RESOURCE_EXHAUSTED: a disk has no room for a split's.
  Task<absl::Status> Run();

 private:
  // A shard that notes changes. The optional fields are as in SwapCall.
  struct Owner {
    MemberId id;
    std::optional<uint16_t> shard = {};
    std::optional<PartitionId> partition = {};
    uint64_t taken = 0;  // of its changes
  };

  Completion<absl::StatusOr<SwapAnswer>> Ask(const Owner& owner, SwapStep step, MonotonicTime deadline) const;
  // FAILED_PRECONDITION, here and below, ends the attempt.
  Task<absl::Status> Track();
  Task<absl::Status> CopyNextPage();
  // Copies one round of changes. True if so few are left that the pause may begin.
  Task<absl::StatusOr<bool>> CatchUp();
  // Copies some of the keys that have changed. Returns how many there were, with those that are left. None of its steps
  // is repeated after a later one has failed. With fewer than `least` it copies none.
  Task<absl::StatusOr<uint64_t>> CopyChanges(SwapStep step, MonotonicTime latest = MonotonicTime::max(),
                                             uint64_t least = 0);
  Task<absl::Status> CopyNotedChanges(MonotonicTime latest);
  // True once the copy counts.
  Task<absl::StatusOr<bool>> Finish();
  Task<absl::Status> CopyLastChanges(uint64_t pause);

  const CopyPlan plan_;
  const SwapParts& parts_ = plan_.parts;
  ConversionProgress& progress_;
  std::unique_ptr<KeyCopier> copier_;
  std::vector<Owner> owners_;
  ChangedKeys changed_;  // taken from the owners, and not copied yet
  uint64_t backlog_max_;
  MonotonicTime next_pause_;
  MonotonicTime next_changes_;  // until then the first pass copies only pages
};

}  // namespace henge
