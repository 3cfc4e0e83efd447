#include "platform/runtime/worker_pause.h"

#include <algorithm>

namespace henge {

Duration WorkerPause::Choose(const Load& gathered, Duration since_last) {
  if (gathered.urgent || since_last >= period_) return Duration::zero();
  if (pauses_to_skip_ == 0) return period_ - since_last;
  --pauses_to_skip_;
  return Duration::zero();
}

void WorkerPause::OnPauseEnd(const Load& before, const Load& after) {
  if (after.urgent) return;  // The pause was cut short, and so proves nothing.
  if (after.requests > before.requests) {
    backoff_ = 0;
    return;
  }
  backoff_ = std::clamp<uint32_t>(2 * backoff_, 1, kSkippedPausesMax);
  pauses_to_skip_ = backoff_;
}

void WorkerPause::OnBatchEnd(const Load& batch, Duration took) {
  period_ = Duration::zero();
  if (batch.urgent || batch.requests < kRequestsMin) return;
  const Duration of_load = kPeriodOfDisk + kPeriodOfRequest * static_cast<int64_t>(batch.requests);
  period_ = std::min({of_load, took * kPeriodsPerBatch, kPeriodMax});
}

}  // namespace henge
