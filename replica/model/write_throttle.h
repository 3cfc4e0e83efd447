// Limits the rate of a bucket's writes if they make deleted or expired records faster than reaping (tombstone
// collection) erases them (docs/internals/design/0015-reaping.md, "Keeping up").
//
// Does no I/O. Each shard of an owner keeps a throttle for each bucket with many such dead records. A throttle needs
// only the counts of the node's own store, so it works wherever a write arrives and whichever node leads the reaping.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "absl/status/status.h"
#include "core/base/time.h"

namespace henge {

class WriteThrottle {
 public:
  // The time between two calls of NoteCounts(). It is longer than a large round of tombstone collection, which erases
  // all its records only at its end.
  static constexpr Duration kPeriod = std::chrono::seconds(15);
  // A record that has been dead for this many periods is overdue. The wait must exceed the minute for which an expired
  // record is always kept.
  static constexpr size_t kOverduePeriods = 10;
  // Tombstone collection counts as behind once a bucket has this many records that have been dead for kOverduePeriods.
  static constexpr uint64_t kOverdueRecordsMin = 65'536;
  // The lowest write rate that a throttle imposes, in records per second. Tombstone collection is faster than this
  // whenever it works at all.
  static constexpr double kRateMin = 1000;
  // The longest time that a reply is delayed. Writes that would have to wait longer are refused.
  static constexpr Duration kDelayMax = std::chrono::seconds(2);

  // Writes of more records than this wait in a queue of their own, so that they can't starve small writes. Each of the
  // two queues gets the full rate.
  static constexpr uint64_t kSmallRecordsMax = 64;

  // The counts of one bucket's records in this node's store.
  struct Counts {
    uint64_t records = 0;
    uint64_t dead = 0;  // An estimate of the records that are deleted or expired.
    // A lower bound on the deleted or expired records, at most `dead`. If TTLs are long, it grows in large steps.
    uint64_t surely_dead = 0;
    uint64_t cleared = 0;  // How many dead records were erased or written again since the node started.
  };
  // Adjusts the limit. Call it once in each kPeriod.
  void NoteCounts(const Counts& counts);
  // Returns the limit in records per second, if there is one.
  std::optional<double> rate() const { return rate_; }

  // Charges a write of `records` records, and returns how long to delay its reply.
  Duration Take(uint64_t records, MonotonicTime now);
  // Returns nullopt if a write of `records` records may proceed. Otherwise the write is to be refused, and may be
  // retried after the returned time.
  std::optional<Duration> RetryAfter(uint64_t records, MonotonicTime now) const;

 private:
  uint64_t OverdueRecords() const;
  void Tighten(double written_rate);

  std::deque<Counts> history_;  // The current counts and those of the last kOverduePeriods periods, oldest first.
  std::optional<double> rate_;
  uint64_t taken_ = 0;              // How many records were written in the current period.
  MonotonicTime small_paid_until_;  // The time until which the small writes so far have used up the allowed rate.
  MonotonicTime large_paid_until_;
  // How many periods the record count has grown despite the lowest rate, since tombstone collection fell behind.
  int futile_periods_ = 0;
};

// Returns the error for a write that a throttle refuses.
absl::Status ThrottledError();

}  // namespace henge
