// Spreads the reads and erasures of a shard's reaping (tombstone collection) over time, because clients' requests wait
// while that work runs.
//
// Owned by the ReapMember; does no I/O. Records are released for processing in time slices of a few milliseconds: one
// wake-up and one write for a few dozen records cost much less than one for each record. On a busy event loop a slice
// may begin late. It then releases the records for all the elapsed time, so clients can't starve the reaping.
#pragma once

#include <cstddef>

#include "core/base/time.h"

namespace henge {

class ReapSlots {
 public:
  static constexpr Duration kSlotTime = std::chrono::milliseconds(4);
  // The maximum number of records in one time slice. They occupy the loop for several milliseconds.
  static constexpr size_t kSlotRecordsMax = 2048;
  // All waiting records are released within this many seconds, however low this node's usual rate is, because other
  // nodes may lead their rounds at a higher rate.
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
