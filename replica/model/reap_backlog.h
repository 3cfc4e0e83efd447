// Chooses the size of one partition's rounds of reaping (tombstone collection), so that records are erased faster than
// clients delete them (docs/internals/design/0015-reaping.md).
//
// Does no I/O. The node that leads the partition's rounds keeps a ReapBacklog while the rounds reach their size limit.
// Rounds run one after another, and each takes several round trips however few records it has. So rounds must grow with
// the write rate.
#pragma once

#include <cstddef>
#include <cstdint>

namespace henge {

class ReapBacklog {
 public:
  static constexpr size_t kRecordsMax = 131'072;  // The maximum number of records in one round.
  static constexpr size_t kKeyBytesMax = size_t{4} << 20;

  // Counts a deleted or expiring record that has been stored in the partition.
  void NoteArrival() { ++arrivals_; }
  void NoteRoundBegin() { arrivals_ = 0; }
  // Notes that a round reached its size limit with `records` records, and left further records for the next round.
  void NoteFullRound(size_t records);
  // Notes a failed round. Later rounds shrink, because the calls may have been too large for a slow link.
  void NoteFailure();
  // Notes that the search for erasable records has reached the end of the partition.
  void NoteEnd();

  // Returns the most records for the next round. `usual` is that limit without a backlog.
  size_t RecordsMax(size_t usual) const;
  // Returns whether rounds have their usual size.
  bool is_over() const { return scale_ == 1; }

 private:
  size_t scale_ = 1;             // A round takes this many times the usual number of records.
  uint64_t arrivals_ = 0;        // The calls of NoteArrival() since the last round began.
  bool had_full_round_ = false;  // True if a round has reached its size limit since the last NoteEnd().
};

}  // namespace henge
