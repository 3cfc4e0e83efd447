#include "coordinator/pacing/queue_limit.h"

#include <algorithm>
#include <utility>

namespace henge {
namespace {

constexpr int kLimitGrowthDivisor = 8;
constexpr Duration kCatchUpMax = std::chrono::seconds(2);
constexpr Duration kComeBackMin = std::chrono::milliseconds(20);
constexpr Duration kComeBackMax = std::chrono::seconds(1);

}  // namespace

void QueueLimit::Observe(Duration waited, int in_flight, MonotonicTime now) {
  ++arrived_;
  least_wait_ = std::min(least_wait_, waited);
  const Duration pause = now - std::exchange(seen_at_, now);
  if (pause >= options_.interval && !stands_) catches_up_until_ = now + std::min<Duration>(2 * pause, kCatchUpMax);
  if (ends_at_ == MonotonicTime{}) ends_at_ = now + options_.interval;  // one request alone shows no queue
  if (now >= ends_at_) EndInterval(in_flight, now);
}

int QueueLimit::WriteLimit() const { return limit_ == options_.most ? limit_ : limit_ - limit_ / 4; }

void QueueLimit::EndInterval(int in_flight, MonotonicTime now) {
  stands_ = least_wait_ > options_.wait_max;
  if (stands_ && now < catches_up_until_) {
    // The limit stays: what came during the pause can still be served in time.
  } else if (stands_) {
    limit_ = std::min(options_.most, std::max(options_.least, std::min(limit_, in_flight + 1) * 3 / 4));
  } else {
    // Intervals without requests count as well.
    const int64_t intervals = std::clamp<int64_t>((now - ends_at_) / options_.interval + 1, 1, options_.most);
    const int64_t grown = limit_ + intervals * (limit_ / kLimitGrowthDivisor + 1);
    limit_ = static_cast<int>(std::min<int64_t>(options_.most, grown));
  }
  least_wait_ = Duration::max();
  ends_at_ = now + options_.interval;
  arrived_before_ = std::exchange(arrived_, 0);
  refused_before_ = std::exchange(refused_, 0);
}

Duration QueueLimit::Refuse(uint64_t random) {
  refused_ = std::min(refused_ + 1, arrived_);  // those of peers don't arrive here
  const uint64_t refused = refused_ + refused_before_;
  const uint64_t arrived = arrived_ + arrived_before_;
  const uint64_t admitted = arrived > refused ? arrived - refused : 1;
  const Duration pause =
      std::min<Duration>(kComeBackMax, kComeBackMin * static_cast<int64_t>(2 + 2 * (refused / admitted)));
  // From half of it to one and a half.
  return pause / 2 + Duration(static_cast<Duration::rep>(random % static_cast<uint64_t>(pause.count())));
}

}  // namespace henge
