// The records that have changed at this replica, and that a conversion or a split has yet to copy again (T48).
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
  // This many of the first changes have been reported. Their records may have been read, so a further change counts
  // anew.
  size_t named_ = 0;
  std::set<RecordKey> unnamed_;  // The keys of the changes that have not been reported.
  size_t bytes_ = 0;
  bool has_overflowed_ = false;
};

}  // namespace henge
