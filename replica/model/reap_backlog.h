// Keeps the rounds of one partition ahead of its writers (docs/design/0015-reaping.md, "Keeping up").
//
// Pure; the leader of the partition keeps one while its rounds are full. Rounds follow each other, and each takes some
// round trips however few records it has. So they first grow. Only if the largest rounds don't keep up either, the
// sequencer holds back the replies to writes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "core/base/time.h"

namespace henge {

class ReapBacklog {
 public:
  static constexpr size_t kRecordsMax = 131'072;  // of a round
  static constexpr size_t kKeyBytesMax = size_t{4} << 20;

  // Counts a deleted or expiring record that has been stored in the partition.
  void NoteArrival() { ++arrivals_; }
  uint64_t arrivals() const { return arrivals_; }

  // A round that has left records for the next one.
  struct FullRound {
    size_t records = 0;
    size_t key_bytes = 0;
    uint64_t inflow = 0;  // the deleted or expiring records that clients have added while it ran
  };
  void NoteFullRound(const FullRound& round, MonotonicTime now);
  // The reaper has come to the end of the partition.
  void NoteEnd();

  // Returns the records of the next round, given those of a round without a backlog.
  size_t RecordsMax(size_t usual) const;
  // Returns for how long a write's reply is held back, for each of its records.
  Duration WriteDelay(MonotonicTime now) const { return now < delays_until_ ? delay_ : Duration{0}; }
  // Whether it has nothing to remember.
  bool is_over() const { return scale_ == 1 && delay_ == Duration{0}; }

 private:
  size_t scale_ = 1;         // a round takes so many times the usual records
  size_t pass_records_ = 0;  // of the full rounds since the last NoteEnd()
  uint64_t arrivals_ = 0;
  Duration delay_{0};
  MonotonicTime delays_until_;
};

}  // namespace henge
