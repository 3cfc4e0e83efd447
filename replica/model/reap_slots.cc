#include "replica/model/reap_slots.h"

#include <algorithm>

#include "core/base/check.h"

namespace henge {

void ReapSlots::Expect(size_t records, MonotonicTime now) {
  if (waiting_ == 0) {
    // Time in which no records waited must not count towards `credit_`, or a burst would follow each pause.
    slot_begun_ = std::max(slot_begun_, now - kSlotTime);
    waiting_peak_ = 0;
  }
  waiting_ += records;
  waiting_peak_ = std::max(waiting_peak_, waiting_);
}

size_t ReapSlots::Take(size_t wanted, double usual_rate, MonotonicTime now) {
  HENGE_CHECK(wanted <= waiting_);
  if (now >= next_slot()) {
    const double rate = std::max(usual_rate, static_cast<double>(waiting_peak_) / kSecondsForAll);
    const double earned = rate * std::chrono::duration<double>(now - slot_begun_).count();
    // Unused credit of up to one record carries over, so that even the lowest rate makes progress.
    credit_ = std::min<double>(std::min(credit_, 1.0) + earned, kSlotRecordsMax);
    slot_begun_ = now;
  }
  const size_t granted = std::min(wanted, static_cast<size_t>(credit_));
  credit_ -= static_cast<double>(granted);
  waiting_ -= granted;
  return granted;
}

}  // namespace henge
