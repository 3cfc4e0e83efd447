// One attempt to copy a bucket into a successor with another placement, and to swap them (T48,
// docs/design/0076-swaps.md).
//
// Lives in a coroutine of the SwapDriver, on the control loop. It copies records, which merge. So a copy that comes
// late or twice does no harm, and neither does a second attempt beside this one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "coordinator/scan/scan_merge.h"
#include "coordinator/swaps/swap_parts.h"
#include "core/runtime/term_fence.h"

namespace henge {

class Conversion {
 public:
  // `parts` and `progress` outlive it.
  Conversion(const SwapParts& parts, Bucket source, Bucket copy, ConversionProgress* progress);

  // OK after the swap. It waits out failures for as long as it has missed no change, and the conversion goes on.
  Task<absl::Status> Run();

 private:
  struct Owner {
    MemberId id;
    std::optional<uint16_t> shard = {};  // as in SwapCall
    uint64_t taken = 0;                  // of its changes
  };

  // FAILED_PRECONDITION, here and below, ends the attempt.
  absl::Status CheckGoesOn() const;
  Task<absl::Status> Track();
  // OK if that owner's copy is whole.
  Completion<absl::StatusOr<PeerReply>> Probe(MemberId owner, PartitionId partition, MonotonicTime deadline) const;
  Task<absl::StatusOr<MergedPage>> ReadPage(size_t tablet, std::string cursor);
  Task<absl::Status> CopyNextPage();
  // Copies some of the records that have changed. Returns how many there were, with those that are left. Each of its
  // steps has its own time, up to `latest`, and none is repeated after a later one has failed.
  Task<absl::StatusOr<uint64_t>> CopyChanges(SwapStep step, MonotonicTime latest = MonotonicTime::max());
  Task<absl::Status> CopyNotedChanges(MonotonicTime latest);
  MonotonicTime StepDeadline(MonotonicTime latest = MonotonicTime::max()) const;
  // Reads the first of the noted records, each from the owners at which it has changed.
  Task<absl::StatusOr<std::vector<MergedRecord>>> ReadChanged(MonotonicTime deadline);
  Task<absl::Status> Send(std::vector<MergedRecord> records, MonotonicTime deadline);
  absl::Status CheckAllKeysFit() const;
  // True after the swap.
  Task<absl::StatusOr<bool>> Finish();
  Task<absl::Status> CopyLastChanges(uint64_t pause);

  const SwapParts& parts_;
  const Bucket source_;
  const Bucket copy_;
  const RingPtr first_ring_;  // the source's partitions keep its owners and epochs
  const uint64_t number_;
  ConversionProgress& progress_;
  std::vector<Owner> owners_;
  std::map<RecordKey, std::vector<MemberId>> changed_;  // taken from these owners, and not copied yet
  TermFence fence_{parts_.ring, std::bind_front(&ReplicaCaller::Call, &parts_.members)};
  size_t tablet_ = 0;  // of the source, that is read next
  std::string cursor_;
  bool has_read_all_ = false;
  size_t records_of_read_ = 16;
  MonotonicTime next_pause_;
  std::map<std::string, Object> misfits_;  // the keys that the copy has no place for
};

}  // namespace henge
