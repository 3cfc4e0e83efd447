#include "replica/model/write_throttle.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace henge {
namespace {

// The rate limit is lifted if the bucket's record count still grows after this many periods at the lowest rate.
// Something other than load then holds up tombstone collection, such as a member's full disk, and slowing the writers
// doesn't help.
constexpr int kFutilePeriodsMax = 4;
// The most delay that past writes can impose on later writes. After one command deletes a million keys, the next
// command must still run before its client gives up.
constexpr Duration kDebtMax = std::chrono::seconds(30);
constexpr Duration kSmallRetryAfterMin = std::chrono::milliseconds(20);
// Large writes are retried rarely: a script reveals its size only by running, so each refusal wastes a run.
constexpr Duration kLargeRetryAfterMin = std::chrono::milliseconds(500);
constexpr double kRateGrowth = 1.25;

uint64_t Growth(uint64_t before, uint64_t after) { return after - std::min(before, after); }

double PerSecond(uint64_t count_of_period) {
  return static_cast<double>(count_of_period) / std::chrono::duration<double>(WriteThrottle::kPeriod).count();
}

}  // namespace

// Returns how many records have been dead (deleted or expired) for kOverduePeriods periods: those that were dead then,
// minus all that were erased or written again since.
uint64_t WriteThrottle::OverdueRecords() const {
  if (history_.size() <= kOverduePeriods) return 0;
  const uint64_t cleared = Growth(history_.front().cleared, history_.back().cleared);
  return std::min(history_.back().surely_dead, Growth(cleared, history_.front().surely_dead));
}

void WriteThrottle::NoteCounts(const Counts& counts) {
  const Counts before = history_.empty() ? counts : history_.back();
  history_.push_back(counts);
  if (history_.size() > kOverduePeriods + 1) history_.pop_front();
  const double written_rate = PerSecond(std::exchange(taken_, 0));
  const bool is_behind = OverdueRecords() >= kOverdueRecordsMin;
  const double cleared_rate = PerSecond(Growth(before.cleared, counts.cleared));
  // Once tombstone collection makes progress again, throttling is worth another try.
  if (!is_behind || cleared_rate >= kRateMin) futile_periods_ = 0;
  // Lower the rate only while both the dead records and all records grow in number. If the dead records shrink, or only
  // the live keys grow, throttling is not needed.
  if (is_behind && counts.dead > before.dead && counts.records > before.records) return Tighten(written_rate);
  if (!rate_.has_value()) return;
  const bool catches_up_fast = 2 * Growth(counts.dead, before.dead) > Growth(before.cleared, counts.cleared);
  if (!is_behind && 2 * written_rate < *rate_) {
    rate_.reset();
  } else if (!is_behind || catches_up_fast) {
    *rate_ *= kRateGrowth;
  }
}

void WriteThrottle::Tighten(double written_rate) {
  // Nothing was written here: the writes go through another owner or shard, or this throttle refuses them all.
  if (written_rate == 0) return;
  if (rate_ == kRateMin) ++futile_periods_;
  if (futile_periods_ >= kFutilePeriodsMax) {
    rate_.reset();
    return;
  }
  rate_ = std::max(kRateMin, std::min(rate_.value_or(written_rate), written_rate) / 2);
}

Duration WriteThrottle::Take(uint64_t records, MonotonicTime now) {
  taken_ += records;
  if (!rate_.has_value()) return Duration{0};
  HENGE_CHECK(*rate_ >= kRateMin);
  const std::chrono::duration<double> cost(static_cast<double>(records) / *rate_);
  MonotonicTime& paid_until = records <= kSmallRecordsMax ? small_paid_until_ : large_paid_until_;
  paid_until = std::min(std::max(paid_until, now) + std::chrono::duration_cast<Duration>(cost), now + kDebtMax);
  return std::min<Duration>(paid_until - now, kDelayMax);
}

std::optional<Duration> WriteThrottle::RetryAfter(uint64_t records, MonotonicTime now) const {
  const bool is_small = records <= kSmallRecordsMax;
  const MonotonicTime paid_until = is_small ? small_paid_until_ : large_paid_until_;
  if (!rate_.has_value() || paid_until <= now + kDelayMax) return std::nullopt;
  return std::max<Duration>(paid_until - now - kDelayMax, is_small ? kSmallRetryAfterMin : kLargeRetryAfterMin);
}

absl::Status ThrottledError() {
  return absl::ResourceExhaustedError(
      "this bucket's keys are deleted or expire faster than the cluster erases them: retry after the delay");
}

}  // namespace henge
