#include "client/src/calls/recent_latency.h"

#include <algorithm>
#include <atomic>

#include "client/src/calls/steady_time.h"

namespace henge::sdk {
namespace {

// In the moving average, an answer has a weight of 1/kUsualParts, and is capped at about kOutlierFactor times the
// average.
constexpr int kUsualParts = 8;
constexpr int kOutlierFactor = 4;

}  // namespace

void RecentLatency::NoteAnswer(SteadyDuration took, SteadyTime now) {
  const SteadyDuration usual = usual_.load(std::memory_order_relaxed);
  const SteadyDuration change = (std::min(took, kOutlierFactor * usual + kMargin) - usual) / kUsualParts;
  usual_.store(usual == SteadyDuration::zero() ? took : usual + change, std::memory_order_relaxed);
  if (window_answers_ == 0) {
    window_began_ = now - took;
    window_min_ = took;
  }
  window_min_ = std::min(window_min_, took);
  if (++window_answers_ >= kWindowAnswersMin && now - window_began_ >= kWindow) {
    previous_min_ = window_min_;
    window_answers_ = 0;
  }
  latency_.store(std::min(previous_min_, window_min_), std::memory_order_relaxed);
  answered_at_.store(now, std::memory_order_relaxed);
}

void RecentLatency::Forget() {
  previous_min_ = SteadyDuration::zero();
  window_answers_ = 0;
  usual_.store(SteadyDuration::zero(), std::memory_order_relaxed);
  latency_.store(SteadyDuration::zero(), std::memory_order_relaxed);
}

bool RecentLatency::IsMuchSlowerThan(const RecentLatency& other, SteadyTime now) const {
  const bool is_known = now - other.answered_at_.load(std::memory_order_relaxed) < kMemory;
  // The other node's average lags behind when all nodes become slow, so its recent latency is used if that is higher.
  const SteadyDuration usual = std::max(other.usual_.load(std::memory_order_relaxed), other.latency());
  return latency() > 2 * (is_known ? usual : SteadyDuration::zero()) + kMargin;
}

SteadyDuration RecentLatency::TrialPause() const { return std::min(kLatenciesPerTrial * latency(), kTrialPauseMax); }

bool RecentLatency::TakeTrial(SteadyTime now) {
  if (avoided_.fetch_add(1, std::memory_order_relaxed) + 1 < kCallsPerTrial) return false;
  SteadyTime tried_at = tried_at_.load(std::memory_order_relaxed);
  // The compare-exchange lets only one of several concurrent callers send the trial call to the slow node.
  if (now - tried_at < TrialPause() || !tried_at_.compare_exchange_strong(tried_at, now)) return false;
  avoided_.store(0, std::memory_order_relaxed);
  return true;
}

}  // namespace henge::sdk
