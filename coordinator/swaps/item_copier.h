// Copies the items of a cache into the targets of its split or conversion (T62).
//
// Owned by a CopyAttempt, on the control loop. Items don't merge. So all owners of a target must take each call, and in
// the order of the calls.
#pragma once

#include <cstdint>
#include <map>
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
  bool has_read_all() const override { return segments_ == plan_.partitions() * kPartitionSegments && listed_.empty(); }
  Task<absl::Status> CopyChanged(ChangedKeys* keys, MonotonicTime latest) override;
  Task<absl::Status> Settle(uint64_t pause, MonotonicTime deadline) override;
  Task<absl::Status> HandOver(bool is_last, MonotonicTime deadline) override;

 private:
  using Calls = std::vector<Completion<absl::StatusOr<SwapAnswer>>>;
  // A large collection is copied in passes of several steps. Each takes the pages that have changed since the one
  // before began, so the last one is short.
  struct Pass {
    uint64_t since = 0;
    uint64_t begun = 0;   // the ballot of its first step
    uint64_t newest = 0;  // no target has a page of a later ballot
    uint32_t next_page = 0;
  };

  // Before the item is sent. False if its pages don't fit those that the targets have; its copy then begins again.
  bool BeginStep(CopiedKey* item);
  // After all targets have it. Returns whether the key is copied.
  bool EndStep(const CopiedKey& item);

  Completion<absl::StatusOr<SwapAnswer>> AskToSettle(PartitionId partition, uint64_t pause,
                                                     MonotonicTime deadline) const;
  // Reads some of the keys as a new term would (T25).
  Task<absl::StatusOr<std::vector<CopiedKey>>> Read(const ChangedKeys* keys, MonotonicTime deadline);
  Task<absl::Status> Send(std::vector<CopiedKey> items, MonotonicTime deadline);

  const CopyPlan& plan_;
  const SwapParts& parts_ = plan_.parts;
  ConversionProgress& progress_;
  uint32_t segments_ = 0;  // that are listed, in the order of the plan's partitions
  ChangedKeys listed_;
  std::map<RecordKey, Pass> passes_;
  uint64_t stores_ = 0;
};

}  // namespace henge
