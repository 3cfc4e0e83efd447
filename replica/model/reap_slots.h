// Spreads the reads and erasures of a shard's rounds over time, because clients' requests wait while they run.
//
// Pure; owned by the ReapMember. Records go in slots of a few milliseconds: one wake-up and one write for a few dozen
// records cost much less than one for each. A busy loop has long turns. A slot then takes the records of all the time
// that has passed, so clients can't crowd the rounds out.
#pragma once

#include <cstddef>

#include "core/base/time.h"

namespace henge {

class ReapSlots {
 public:
  static constexpr Duration kSlotTime = std::chrono::milliseconds(4);
  // This many records hold the loop for several milliseconds.
  static constexpr size_t kSlotRecordsMax = 2048;
  // However slow the usual rate is, the waiting records have gone after this time. Other leaders may be faster.
  static constexpr double kSecondsForAll = 0.2;

  // Announces records that the caller is going to ask for.
  void Expect(size_t records, MonotonicTime now);
  // Returns how many of the `wanted` records may go now. They must have been announced. If the answer is 0, the caller
  // asks again at next_slot(). `usual_rate` is in records per second.
  size_t Take(size_t wanted, double usual_rate, MonotonicTime now);
  MonotonicTime next_slot() const { return slot_begun_ + kSlotTime; }

 private:
  size_t waiting_ = 0;       // announced and not yet taken
  size_t waiting_peak_ = 0;  // since none were waiting
  double credit_ = 0;        // the records that may still go in this slot
  MonotonicTime slot_begun_;
};

}  // namespace henge
