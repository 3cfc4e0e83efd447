// The records that have changed at this replica while their bucket is being copied, for a conversion to another
// placement or for a tablet split. These records must be copied again (T48).
//
// A pure value on the partition's shard. Changes are numbered, so that a lost reply loses no change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>

#include "absl/status/statusor.h"
#include "sequencer/model/swaps/swap_message.h"

namespace henge {

inline constexpr size_t kChangedRecordBytesMax = size_t{64} << 20;

class ChangedRecords {
 public:
  // `attempt` identifies the attempt at copying for which the changes are tracked.
  explicit ChangedRecords(uint64_t attempt) : attempt_(attempt) {}

  uint64_t attempt() const { return attempt_; }
  size_t size() const { return changes_.size(); }

  void Note(const RecordKey& key);
  // Forgets the changes up to the number `taken`, and returns the next ones. Returns FAILED_PRECONDITION if `attempt`
  // is not the tracked one, or if the changes have overflowed.
  absl::StatusOr<SwapAnswer> Name(uint64_t attempt, uint64_t taken);

 private:
  uint64_t attempt_;
  uint64_t forgotten_ = 0;
  std::deque<RecordKey> changes_;
  // The number of entries at the front of `changes_` that Name() has reported. The copier may have read their records
  // already, so a further change to such a record gets a new entry.
  size_t named_ = 0;
  std::set<RecordKey> unnamed_;  // The keys of the changes that have not been reported.
  size_t bytes_ = 0;
  bool has_overflowed_ = false;
};

}  // namespace henge
