// ItemCopier copies the items of a cache into their new partitions, when a tablet splits or the cache is converted to
// another layout (T62).
//
// Owned by a CopyAttempt; runs on the control loop. Unlike stored records, two copies of an item can't be merged. All
// owners of a target partition must therefore accept every call, in the order of the calls.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "coordinator/scan/scan_cursor.h"
#include "coordinator/swaps/key_copier.h"

namespace henge {

class ItemCopier : public KeyCopier {
 public:
  // `plan` and `progress` must outlive the copier.
  ItemCopier(const CopyPlan& plan, ConversionProgress* progress) : plan_(plan), progress_(*progress) {}

  // Reads only the names of a page's keys. SendPage() then copies them like changed keys.
  Task<absl::Status> ReadPage() override;
  Task<absl::Status> SendPage() override;
  bool has_read_all() const override { return segments_ == plan_.partitions() * kPartitionSegments && listed_.empty(); }
  Task<absl::Status> CopyChanged(ChangedKeys* keys, MonotonicTime latest) override;
  Task<absl::Status> Settle(uint64_t pause, MonotonicTime deadline) override;
  Task<absl::Status> HandOver(bool is_last, MonotonicTime deadline) override;

 private:
  using Calls = std::vector<Completion<absl::StatusOr<SwapAnswer>>>;
  // The progress of copying a large collection. Each pass over its pages takes several calls, and copies only the pages
  // that have changed since the previous pass began, so the last pass is short.
  struct Pass {
    uint64_t since = 0;
    uint64_t begun = 0;   // The collection's version (ballot) at the first call of this pass.
    uint64_t newest = 0;  // The newest version (ballot) sent so far. No target has a page of a later version.
    uint32_t next_page = 0;
  };

  // Prepares `item` for sending. Returns false if its pages don't build on the pages that the targets already have. The
  // copying of that key then starts over.
  bool BeginStep(CopiedKey* item);
  // Records that all targets have received `item`. Returns true if its key is now completely copied.
  bool EndStep(const CopiedKey& item);

  Completion<absl::StatusOr<SwapAnswer>> AskToSettle(PartitionId partition, uint64_t pause,
                                                     MonotonicTime deadline) const;
  // Reads some of `keys` from all owners, by the rule that a newly elected sequencer uses: a key exists only if a
  // majority holds it, and then its newest copy counts (T25).
  Task<absl::StatusOr<std::vector<CopiedKey>>> Read(const ChangedKeys* keys, MonotonicTime deadline);
  Task<absl::Status> Send(std::vector<CopiedKey> items, MonotonicTime deadline);

  const CopyPlan& plan_;
  const SwapParts& parts_ = plan_.parts;
  ConversionProgress& progress_;
  uint32_t segments_ = 0;  // The number of segments listed so far, in the order of the plan's partitions.
  ChangedKeys listed_;
  std::map<RecordKey, Pass> passes_;
  uint64_t stores_ = 0;
};

}  // namespace henge
