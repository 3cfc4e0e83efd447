// ItemCopier copies the items of a cache into the targets of its split or conversion (T62).
//
// Owned by a CopyAttempt; runs on the control loop. Items don't merge, so all owners of a target must accept every
// call, in the order of the calls.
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
  // The progress of a large collection, which is copied in passes of several steps. Each pass takes the pages that have
  // changed since the previous pass began, so the last pass is short.
  struct Pass {
    uint64_t since = 0;
    uint64_t begun = 0;   // The ballot of the pass's first step.
    uint64_t newest = 0;  // No target has a page with a later ballot.
    uint32_t next_page = 0;
  };

  // Prepares `item` for sending. Returns false if its pages don't match those that the targets have; its copy then
  // restarts.
  bool BeginStep(CopiedKey* item);
  // Records that all targets have received `item`. Returns true if its key is now completely copied.
  bool EndStep(const CopiedKey& item);

  Completion<absl::StatusOr<SwapAnswer>> AskToSettle(PartitionId partition, uint64_t pause,
                                                     MonotonicTime deadline) const;
  // Reads some of `keys` as a new term would: the newest copy of each key that a majority holds (T25).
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
