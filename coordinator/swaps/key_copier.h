// KeyCopier reads keys and stores their copies for a CopyAttempt. One implementation copies stored records, and another
// the items of a cache.
//
// Owned by the attempt; runs on the control loop. FAILED_PRECONDITION ends the attempt. After any other error the same
// step may be retried.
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
  // The bucket that is copied. If several buckets share the tablet that splits, this is any one of them.
  Bucket source;
  std::optional<Bucket> copy = {};  // The target bucket of a conversion. Unset in a split.
  RingPtr first_ring = parts.ring();
  uint64_t number = parts.env.random.Next64();
  std::vector<PartitionId> tracked = TrackedPartitions();

  const TabletSplit* split() const { return copy.has_value() ? nullptr : source.tablets.split(); }
  // Returns the number of source partitions.
  size_t partitions() const { return copy.has_value() ? source.tablets.size() : 1; }
  PartitionId partition(size_t index) const;
  // Returns the partitions whose owners take part in the attempt. Their owners must not change while it runs.
  std::vector<PartitionId> TrackedPartitions() const;

  SwapCall Call(SwapStep step) const;
  absl::Status CheckGoesOn() const;
  // Returns the deadline for a step that starts now. It is no later than `latest`.
  MonotonicTime StepDeadline(MonotonicTime latest = MonotonicTime::max()) const;
};

// Maps each changed key to the owners at which it has changed.
using ChangedKeys = std::map<RecordKey, std::vector<MemberId>>;

class KeyCopier {
 public:
  virtual ~KeyCopier() = default;

  // The first pass over all keys calls ReadPage() and then SendPage(), until has_read_all().
  virtual Task<absl::Status> ReadPage() = 0;
  virtual Task<absl::Status> SendPage() = 0;
  virtual bool has_read_all() const = 0;
  // Returns true if a later page will contain `key`, so that a change of the key needs no separate copy.
  virtual bool IsAhead(const RecordKey& /*key*/) const { return false; }

  // Copies some keys from the front of `keys`, and removes them from it.
  virtual Task<absl::Status> CopyChanged(ChangedKeys* keys, MonotonicTime latest) = 0;
  // Resolves the writes that have reached only some replicas. Call it during `pause`, once the source runs no more
  // commands. After OK, the source's owners know every write that may have been committed.
  virtual Task<absl::Status> Settle(uint64_t /*pause*/, MonotonicTime /*deadline*/) { co_return absl::OkStatus(); }
  // Prepares the target partitions: after OK, their sequencers may serve the keys copied so far. `is_last` is true if
  // the source runs no more commands.
  virtual Task<absl::Status> HandOver(bool is_last, MonotonicTime deadline) = 0;
};

}  // namespace henge
