// The records that have changed at this replica, and that a conversion or a split has yet to copy again (T48).
//
// A pure value of the partition's shard. Changes are numbered, so that the loss of an answer loses none.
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
  // `attempt` tells whose they are.
  explicit ChangedRecords(uint64_t attempt) : attempt_(attempt) {}

  uint64_t attempt() const { return attempt_; }
  size_t size() const { return changes_.size(); }

  void Note(const RecordKey& key);
  // Forgets the changes up to the number `taken`, and names the next ones. FAILED_PRECONDITION: they are of another
  // attempt, or have been too many.
  absl::StatusOr<SwapAnswer> Name(uint64_t attempt, uint64_t taken);

 private:
  uint64_t attempt_;
  uint64_t forgotten_ = 0;
  std::deque<RecordKey> changes_;
  size_t named_ = 0;             // the first ones may have been read, so a further change counts anew
  std::set<RecordKey> unnamed_;  // the others
  size_t bytes_ = 0;
  bool has_overflowed_ = false;
};

}  // namespace henge
