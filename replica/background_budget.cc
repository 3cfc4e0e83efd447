#include "replica/background_budget.h"

#include <algorithm>
#include <chrono>
#include <cmath>

namespace henge {
namespace {

// By so much the rate grows in each window without slow requests: usually, and near the rate that was too high.
constexpr double kGrowth = 1.0 / 24, kSlowGrowth = 1.0 / 400;
// Without requests, the rate grows by kGrowth in each such time.
constexpr Duration kIdleStep = std::chrono::milliseconds(100);
constexpr double kNearSlowRate = 0.8;
constexpr double kUsedWeight = 0.2;   // of one window in the average of what was taken
constexpr double kIdleWindows = 100;  // after so many without a call, the last bottleneck says nothing any more

// A request tells of a quiet moment if it began so long after the last background work.
constexpr Duration kSettle = std::chrono::milliseconds(50);
constexpr Duration kPause = std::chrono::milliseconds(300);
constexpr Duration kBetweenPauses = std::chrono::seconds(30);
constexpr Duration kBetweenFirstPauses = std::chrono::seconds(1);  // until enough is learned

double Seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace

BackgroundBudgetOptions PatientBudget(BackgroundBudgetOptions all) {
  constexpr uint64_t kShare = 16;
  all.bytes_per_second_max = std::max<uint64_t>(1, all.bytes_per_second_max / kShare);
  all.busy_share = 0.5;
  all.floor_share = 0.25;
  all.slowdown_max = 1.2;
  all.latency_goal_min = std::chrono::microseconds(200);
  all.slow_share = 0.02;
  // Without these three, chance would keep the rate low on a quiet node: each window has few requests there.
  all.slow_min = 3;
  all.heeds_few = false;
  all.window = std::chrono::seconds(2);
  return all;
}

BackgroundBudgetOptions MoveBudget(BackgroundBudgetOptions all) {
  all.floor_share = static_cast<double>(all.move_floor_bytes_per_second) /
                    std::max<double>(1, static_cast<double>(all.bytes_per_second_max));
  return all;
}

BackgroundBudgetOptions BudgetOfShard(BackgroundBudgetOptions node, uint64_t shards) {
  node.bytes_per_second_max = std::max<uint64_t>(1, node.bytes_per_second_max / shards);
  node.move_floor_bytes_per_second /= shards;
  return node;
}

BackgroundBudgetOptions DropBudget(BackgroundBudgetOptions all) {
  all.floor_share *= 0.2;
  all.slowdown_max = 1.3;
  all.latency_goal_min = std::chrono::microseconds(500);
  // A sync or a flush delays a few requests at once, however slow the work is.
  all.slow_share = 0.02;
  all.slow_min = 3;
  all.window = std::chrono::seconds(1);
  return all;
}

BackgroundBudget::BackgroundBudget(BackgroundBudgetOptions options) : options_(options) {
  SetRates(options);
  credit_bytes_ = rate_ * Seconds(options.burst);
}

void BackgroundBudget::SetRates(const BackgroundBudgetOptions& options) {
  const bool yielded = yielding();
  rate_max_ = std::max<double>(1, static_cast<double>(options.bytes_per_second_max));
  rate_floor_ = std::max<double>(1, rate_max_ * std::clamp(options.floor_share, 0.0, 1.0));
  rate_ = yielded ? std::clamp(rate_, rate_floor_, rate_max_) : rate_max_;
}

Duration BackgroundBudget::Take(uint64_t bytes, MonotonicTime now, Duration wait_max) {
  Refill(now);
  if (!taken_ || now - busy_until_ >= kPause) quiet_at_ = now;
  taken_ = true;
  if (now - quiet_at_ >= (MustLearn() ? kBetweenFirstPauses : kBetweenPauses)) quiet_at_ = pause_until_ = now + kPause;
  wait_max = std::max(wait_max, Duration{0});
  credit_bytes_ = std::max(credit_bytes_, -Seconds(wait_max) * rate_);
  const double debt = std::max(0.0, -credit_bytes_);
  credit_bytes_ -= static_cast<double>(bytes);
  window_bytes_ += static_cast<double>(bytes);
  const auto wait = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(debt / rate_));
  // The items that a pause holds back don't go all at once after it.
  busy_until_ = std::min(std::max(now, pause_until_) + wait, now + wait_max);
  return busy_until_ - now;
}

void BackgroundBudget::ObserveForeground(Duration latency, MonotonicTime now, ForegroundKind kind) {
  Refill(now);
  window_requests_ = true;
  Kind& of_kind = kinds_[static_cast<size_t>(kind)];
  const MonotonicTime began = now - latency;
  const bool in_pause = now <= pause_until_ && began >= pause_until_ - kPause + kSettle;
  if (!taken_ || began >= busy_until_ + kSettle || in_pause) return of_kind.usual.Add(latency);
  if (!of_kind.usual.known()) ++of_kind.met;
  ++window_samples_;
  if (latency > Goal(of_kind.usual)) ++window_slow_;
}

bool BackgroundBudget::MustLearn() const {
  return std::any_of(kinds_.begin(), kinds_.end(),
                     [](const Kind& kind) { return !kind.usual.known() && kind.met >= UsualLatency::kBatch; });
}

Duration BackgroundBudget::Goal(const UsualLatency& usual) const {
  if (!usual.known()) return options_.latency_goal;
  const std::chrono::duration<double> goal(Seconds(usual.Get()) * options_.slowdown_max);
  return std::max(options_.latency_goal_min, std::chrono::duration_cast<Duration>(goal));
}

void BackgroundBudget::Refill(MonotonicTime now) {
  if (!started_) {
    started_ = true;
    refilled_at_ = window_start_ = now;
    return;
  }
  if (now <= refilled_at_) return;
  credit_bytes_ = std::min(rate_ * Seconds(options_.burst), credit_bytes_ + rate_ * Seconds(now - refilled_at_));
  refilled_at_ = now;
  MoveRate(now);
}

// One slow request among many may be chance. A client that waits for each answer sends only one in a window.
bool BackgroundBudget::IsTooFast() const {
  const bool enough = window_slow_ >= options_.slow_min || (options_.heeds_few && 2 * window_slow_ > window_samples_);
  return enough && window_slow_ > options_.slow_share * window_samples_;
}

void BackgroundBudget::MoveRate(MonotonicTime now) {
  if (now - window_start_ < options_.window) return;
  const double seconds = Seconds(now - window_start_);
  const double windows = std::floor(seconds / Seconds(options_.window));
  used_rate_ += (window_bytes_ / seconds - used_rate_) * std::min(1.0, windows * kUsedWeight);
  if (IsTooFast()) {
    // Something else may have been the bottleneck, so that only a part of the rate was used.
    const double used = std::clamp(used_rate_, rate_floor_, std::min(rate_, Ceiling()));
    // If the last window was slow, too, requests still tell of the rate before it.
    const bool just_halved = slow_rate_ > 0 && rate_ <= std::max(rate_floor_, slow_rate_ / 2);
    if (!just_halved) slow_rate_ = used;
    rate_ = std::max(rate_floor_, used / 2);
  } else {
    Grow(window_requests_ ? windows : std::max(windows, std::floor(seconds / Seconds(kIdleStep))));
  }
  rate_ = std::max(inflow_, std::min(rate_, Ceiling()));
  window_requests_ = false;
  window_samples_ = window_slow_ = 0;
  window_bytes_ = 0;
  window_start_ = now;
}

void BackgroundBudget::Grow(double windows) {
  if (rate_ >= slow_rate_ || windows >= kIdleWindows) slow_rate_ = 0;
  const bool near = slow_rate_ > 0 && rate_ >= kNearSlowRate * slow_rate_;
  rate_ = std::min(rate_max_, rate_ * std::pow(1 + (near ? kSlowGrowth : kGrowth), windows));
}

}  // namespace henge
