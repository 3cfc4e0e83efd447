// Limits the rate of a bucket's writes if they outrun the reaping (docs/internals/design/0015-reaping.md, "Keeping
// up").
//
// Pure; each shard of an owner keeps one for each bucket with many dead records. It needs only the counts of the node's
// own store, so it works wherever a write arrives, whoever leads the rounds.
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
  // The time between two calls of NoteCounts(). It is longer than a large round, whose erasures all come at its end.
  static constexpr Duration kPeriod = std::chrono::seconds(15);
  // A record that has been dead for so many periods is overdue. An expired one may be erased only after a minute.
  static constexpr size_t kOverduePeriods = 10;
  // With fewer overdue records the reaping is not behind.
  static constexpr uint64_t kOverdueRecordsMin = 65'536;
  // The lowest limit, in records per second. Rounds that work at all are faster.
  static constexpr double kRateMin = 1000;
  // The longest time that a reply is held back. While writers would have to wait longer, their writes are refused.
  static constexpr Duration kDelayMax = std::chrono::seconds(2);

  // Writes of more records wait apart from the others, which they would otherwise crowd out. Each kind has the rate.
  static constexpr uint64_t kSmallRecordsMax = 64;

  // The records of the bucket in this node's store.
  struct Counts {
    uint64_t records = 0;
    uint64_t dead = 0;         // an estimate of those that are deleted or expired
    uint64_t surely_dead = 0;  // at most `dead`; with long times to live it grows in leaps
    uint64_t cleared = 0;      // the dead records that were erased or written again since the node's start
  };
  // Adjusts the limit. The caller does so once in each period.
  void NoteCounts(const Counts& counts);
  // Returns the limit in records per second, if there is one.
  std::optional<double> rate() const { return rate_; }

  // Counts the records of a write, and returns for how long its reply is to be held back.
  Duration Take(uint64_t records, MonotonicTime now);
  // Returns nothing if a write of so many records may go on. Otherwise it is refused, and may be tried again after the
  // returned time.
  std::optional<Duration> RetryAfter(uint64_t records, MonotonicTime now) const;

 private:
  uint64_t OverdueRecords() const;
  void Tighten(double written_rate);

  std::deque<Counts> history_;  // of the last kOverduePeriods periods and of now, the oldest first
  std::optional<double> rate_;
  uint64_t taken_ = 0;              // the records that were written in this period
  MonotonicTime small_paid_until_;  // the small writes so far use up the rate until then
  MonotonicTime large_paid_until_;
  int futile_periods_ = 0;  // in which the records have grown at the lowest rate, since the reaping fell behind
};

// The error of a write that a throttle refuses.
absl::Status ThrottledError();

}  // namespace henge
