// Spreads the reads and erasures of a shard's reaping rounds over time, because clients' requests wait while they run.
//
// Pure; owned by the ReapMember. Records are released in time slices of a few milliseconds: one wake-up and one write
// for a few dozen records cost much less than one for each record. A busy loop has long turns. A slice then releases
// the records of all the elapsed time, so clients can't starve the rounds.
#pragma once

#include <cstddef>

#include "core/base/time.h"

namespace henge {

class ReapSlots {
 public:
  static constexpr Duration kSlotTime = std::chrono::milliseconds(4);
  // The most records in one time slice. They occupy the loop for several milliseconds.
  static constexpr size_t kSlotRecordsMax = 2048;
  // All waiting records are released within this time, however low the usual rate is. Other leaders may run faster.
  static constexpr double kSecondsForAll = 0.2;

  // Announces records that the caller will pass to Take().
  void Expect(size_t records, MonotonicTime now);
  // Returns how many of the `wanted` records may be processed at once. Expect() must have announced them. After an
  // answer of 0 the caller asks again at next_slot(). `usual_rate` is in records per second.
  size_t Take(size_t wanted, double usual_rate, MonotonicTime now);
  MonotonicTime next_slot() const { return slot_begun_ + kSlotTime; }

 private:
  size_t waiting_ = 0;       // The records that were announced and not yet taken.
  size_t waiting_peak_ = 0;  // The highest `waiting_` since it was last 0.
  double credit_ = 0;        // How many more records the current time slice may release.
  MonotonicTime slot_begun_;
};

}  // namespace henge
