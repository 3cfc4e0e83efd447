// Sizes the reaping rounds of one partition, so that they keep ahead of its writers
// (docs/internals/design/0015-reaping.md).
//
// Pure. The partition's leader keeps one while its rounds are full. Rounds run one after another, and each takes
// several round trips however few records it has. So rounds must grow with the write rate.
#pragma once

#include <cstddef>
#include <cstdint>

namespace henge {

class ReapBacklog {
 public:
  static constexpr size_t kRecordsMax = 131'072;  // The most records in one round.
  static constexpr size_t kKeyBytesMax = size_t{4} << 20;

  // Counts a deleted or expiring record that has been stored in the partition.
  void NoteArrival() { ++arrivals_; }
  void NoteRoundBegin() { arrivals_ = 0; }
  // Notes a round that was full with `records` records, and left others for the next round.
  void NoteFullRound(size_t records);
  // Notes a failed round. Later rounds shrink, because the calls may have been too large for a slow link.
  void NoteFailure();
  // Notes that the reaper has come to the end of the partition.
  void NoteEnd();

  // Returns the most records for the next round. `usual` is that limit without a backlog.
  size_t RecordsMax(size_t usual) const;
  // Returns whether rounds have their usual size.
  bool is_over() const { return scale_ == 1; }

 private:
  size_t scale_ = 1;             // A round takes this many times the usual number of records.
  uint64_t arrivals_ = 0;        // The calls of NoteArrival() since the last round began.
  bool had_full_round_ = false;  // A round was full since the last NoteEnd().
};

}  // namespace henge
