// Copies the records of stored buckets, tombstones included. They merge, so a copy that comes late or twice does no
// harm.
//
// Owned by a CopyAttempt, on the control loop.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "coordinator/scan/scan_merge.h"
#include "coordinator/swaps/key_copier.h"
#include "core/runtime/term_fence.h"

namespace henge {

class RecordCopier : public KeyCopier {
 public:
  // Both outlive it.
  RecordCopier(const CopyPlan& plan, ConversionProgress* progress) : plan_(plan), progress_(*progress) {}

  Task<absl::Status> ReadPage() override;
  Task<absl::Status> SendPage() override;
  bool has_read_all() const override { return sent_.tablet == plan_.partitions(); }
  bool IsAhead(const RecordKey& key) const override;
  Task<absl::Status> CopyChanged(ChangedKeys* keys, MonotonicTime latest) override;
  Task<absl::Status> HandOver(bool is_last, MonotonicTime deadline) override;

 private:
  static constexpr uint32_t kPageBytesMin = uint32_t{128} << 10;

  // Of the next page.
  struct Position {
    size_t tablet = 0;
    std::string cursor = {};
    size_t segment = 0;
  };
  // Records of one partition, on their way to its holders.
  struct Sending {
    RecordKey first;
    std::vector<std::pair<MemberId, Completion<absl::StatusOr<PeerReply>>>> calls = {};
  };

  // OK if each owner's copy is whole.
  Task<absl::Status> Probe(PartitionId partition, MonotonicTime deadline) const;
  Task<absl::StatusOr<MergedPage>> ReadTablet(size_t tablet, std::string cursor);
  // Reads the first of the records, each from the owners at which it has changed.
  Task<absl::StatusOr<std::vector<MergedRecord>>> ReadChanged(const ChangedKeys* keys, MonotonicTime deadline);
  // None if the record is of another bucket, or has no place in the copy.
  std::optional<CopiedKey> CopyOf(MergedRecord record, const ClusterState& state);
  Sending BeginSending(const Ring& ring, std::vector<CopiedKey> copies, MonotonicTime deadline) const;
  Task<absl::Status> Send(std::vector<MergedRecord> records, MonotonicTime deadline);
  absl::Status CheckAllKeysFit() const;

  const CopyPlan& plan_;
  const SwapParts& parts_ = plan_.parts;
  ConversionProgress& progress_;
  // A copy with a partition for each slot has nothing to batch. It is also the only one that release 0.4 makes.
  const bool sends_batches_ = !plan_.copy.has_value() || !plan_.copy->tablets.is_per_slot();
  TermFence fence_{parts_.ring, std::bind_front(&ReplicaCaller::Call, &parts_.members)};
  Position sent_;
  Position read_;
  std::vector<MergedRecord> page_;  // between the two
  uint32_t page_bytes_ = kPageBytesMin;
  size_t records_of_read_ = 16;
  std::map<std::string, Object> misfits_;  // the keys that the copy has no place for
};

}  // namespace henge
