// Copies the items of a cache's tablet into the targets of its split (T62).
//
// Owned by a CopyAttempt, on the control loop. Items don't merge. So all owners of a target must take each call, and in
// the order of the calls.
#pragma once

#include <cstdint>
#include <vector>

#include "coordinator/scan/scan_cursor.h"
#include "coordinator/swaps/key_copier.h"

namespace henge {

class ItemCopier : public KeyCopier {
 public:
  // Both outlive it.
  ItemCopier(const CopyPlan& plan, ConversionProgress* progress) : plan_(plan), progress_(*progress) {}

  // A page has only the names of its keys. They are copied as changed ones are.
  Task<absl::Status> ReadPage() override;
  Task<absl::Status> SendPage() override;
  bool has_read_all() const override { return segment_ == kPartitionSegments && listed_.empty(); }
  Task<absl::Status> CopyChanged(ChangedKeys* keys, MonotonicTime latest) override;
  Task<absl::Status> HandOver(bool is_last, MonotonicTime deadline) override;

 private:
  // Reads the first keys as a new term would (T25).
  Task<absl::StatusOr<std::vector<CopiedKey>>> Read(const ChangedKeys* keys, MonotonicTime deadline);
  Task<absl::Status> Send(std::vector<CopiedKey> items, MonotonicTime deadline);

  const CopyPlan& plan_;
  const SwapParts& parts_ = plan_.parts;
  ConversionProgress& progress_;
  uint32_t segment_ = 0;  // of the source, that is listed next
  ChangedKeys listed_;
  uint64_t stores_ = 0;
};

}  // namespace henge
