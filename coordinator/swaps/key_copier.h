// The part of a CopyAttempt that reads keys and stores their copies: records, or the items of a cache.
//
// Owned by the attempt, on the control loop. FAILED_PRECONDITION ends the attempt. After any other error the same step
// may be tried again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "coordinator/swaps/swap_parts.h"

namespace henge {

// The source and the targets of one attempt.
struct CopyPlan {
  const SwapParts& parts;
  Bucket source;                    // of a split: any of its buckets
  std::optional<Bucket> copy = {};  // of a conversion
  RingPtr first_ring = parts.ring();
  uint64_t number = parts.env.random.Next64();
  std::vector<PartitionId> tracked = TrackedPartitions();

  const TabletSplit* split() const { return copy.has_value() ? nullptr : source.tablets.split(); }
  // The partitions that are read.
  size_t partitions() const { return copy.has_value() ? source.tablets.size() : 1; }
  PartitionId partition(size_t index) const;
  // Those whose owners know of the attempt, and must stay the same.
  std::vector<PartitionId> TrackedPartitions() const;

  SwapCall Call(SwapStep step) const;
  absl::Status CheckGoesOn() const;
  // Each step has its own time, up to `latest`.
  MonotonicTime StepDeadline(MonotonicTime latest = MonotonicTime::max()) const;
};

// Each with the owners at which it has changed.
using ChangedKeys = std::map<RecordKey, std::vector<MemberId>>;

class KeyCopier {
 public:
  virtual ~KeyCopier() = default;

  // The first pass over all keys. Each page is read, and then sent.
  virtual Task<absl::Status> ReadPage() = 0;
  virtual Task<absl::Status> SendPage() = 0;
  virtual bool has_read_all() const = 0;
  // Whether a later page has this key, so that its change needs no copy of its own.
  virtual bool IsAhead(const RecordKey& /*key*/) const { return false; }

  // Copies the first of the keys, and takes them out.
  virtual Task<absl::Status> CopyChanged(ChangedKeys* keys, MonotonicTime latest) = 0;
  // The source is quiet in this pause. After OK its owners know of all batches that may count.
  virtual Task<absl::Status> Settle(uint64_t /*pause*/, MonotonicTime /*deadline*/) { co_return absl::OkStatus(); }
  // After OK the sequencers of the targets may serve what has been sent. `is_last`: the source runs no more commands.
  virtual Task<absl::Status> HandOver(bool is_last, MonotonicTime deadline) = 0;
};

}  // namespace henge
