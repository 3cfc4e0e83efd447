// Sizes the rounds of one partition, so that they stay ahead of its writers (docs/internals/design/0015-reaping.md).
//
// Pure; the leader of the partition keeps one while its rounds are full. Rounds follow each other, and each takes some
// round trips however few records it has. So they grow with the writers' rate.
#pragma once

#include <cstddef>
#include <cstdint>

namespace henge {

class ReapBacklog {
 public:
  static constexpr size_t kRecordsMax = 131'072;  // of a round
  static constexpr size_t kKeyBytesMax = size_t{4} << 20;

  // Counts a deleted or expiring record that has been stored in the partition.
  void NoteArrival() { ++arrivals_; }
  void NoteRoundBegin() { arrivals_ = 0; }
  // Notes a round of so many records that has left others for the next one.
  void NoteFullRound(size_t records);
  // Notes a round that has failed. Its calls may have been too large for a slow link.
  void NoteFailure();
  // Notes that the reaper has come to the end of the partition.
  void NoteEnd();

  // Returns the records of the next round, given those of a round without a backlog.
  size_t RecordsMax(size_t usual) const;
  // Returns whether rounds have their usual size.
  bool is_over() const { return scale_ == 1; }

 private:
  size_t scale_ = 1;             // a round takes so many times the usual records
  uint64_t arrivals_ = 0;        // since the last round began
  bool had_full_round_ = false;  // since the last NoteEnd()
};

}  // namespace henge
