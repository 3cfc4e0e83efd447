// RecordCopier copies the records of buckets on disk into new partitions, tombstones included. A replica merges each
// record with the one that it has, so a copy that arrives late or twice does no harm.
//
// Owned by a CopyAttempt; runs on the control loop.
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
  // `plan` and `progress` must outlive the copier.
  RecordCopier(const CopyPlan& plan, ConversionProgress* progress) : plan_(plan), progress_(*progress) {}

  Task<absl::Status> ReadPage() override;
  Task<absl::Status> SendPage() override;
  bool has_read_all() const override { return sent_.tablet == plan_.partitions(); }
  bool IsAhead(const RecordKey& key) const override;
  Task<absl::Status> CopyChanged(ChangedKeys* keys, MonotonicTime latest) override;
  Task<absl::Status> HandOver(bool is_last, MonotonicTime deadline) override;

 private:
  static constexpr uint32_t kPageBytesMin = uint32_t{128} << 10;

  // The position at which the next page starts.
  struct Position {
    size_t tablet = 0;
    std::string cursor = {};
    size_t segment = 0;
  };
  // The calls in flight that carry records to the replicas of one target partition.
  struct Sending {
    RecordKey first;
    std::vector<std::pair<MemberId, Completion<absl::StatusOr<PeerReply>>>> calls = {};
  };

  // Returns OK if every owner has a complete copy of `partition`.
  Task<absl::Status> Probe(PartitionId partition, MonotonicTime deadline) const;
  Task<absl::StatusOr<MergedPage>> ReadTablet(size_t tablet, std::string cursor);
  // Reads records from the front of `keys`, each from the owners at which it has changed.
  Task<absl::StatusOr<std::vector<MergedRecord>>> ReadChanged(const ChangedKeys* keys, MonotonicTime deadline);
  // Returns `record` under its key in the target. Returns nullopt if it belongs to another bucket, or the target can't
  // hold its key.
  std::optional<CopiedKey> CopyOf(MergedRecord record, const ClusterState& state);
  Sending BeginSending(const Ring& ring, std::vector<CopiedKey> copies, MonotonicTime deadline) const;
  Task<absl::Status> Send(std::vector<MergedRecord> records, MonotonicTime deadline);
  absl::Status CheckAllKeysFit() const;

  const CopyPlan& plan_;
  const SwapParts& parts_ = plan_.parts;
  ConversionProgress& progress_;
  // True if records are sent in batches. False if the target bucket has a partition for each slot: its records seldom
  // share a partition, and release 0.4, which makes only such copies, knows no batches.
  const bool sends_batches_ = !plan_.copy.has_value() || !plan_.copy->tablets.is_per_slot();
  TermFence fence_{parts_.ring, std::bind_front(&ReplicaCaller::Call, &parts_.members)};
  Position sent_;
  Position read_;
  std::vector<MergedRecord> page_;  // The records from `sent_` to `read_`.
  uint32_t page_bytes_ = kPageBytesMin;
  size_t records_of_read_ = 16;
  std::map<std::string, Object> misfits_;  // The keys that the target bucket can't hold.
};

}  // namespace henge
