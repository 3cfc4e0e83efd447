#include "client/src/calls/send_window.h"

#include <algorithm>

#include "core/base/backoff.h"

namespace henge::sdk {
namespace {

// A window of this size holds nothing back any more.
constexpr size_t kOpenBytes = size_t{256} << 20;
// A window that is used to the full grows at least by this share in each round.
constexpr size_t kGrowthDivisor = 16;
constexpr SteadyDuration kPauseMin = std::chrono::milliseconds(5);
constexpr SteadyDuration kPauseMax = std::chrono::milliseconds(500);

}  // namespace

void SendWindow::OnServed(size_t weight) {
  pause_ = SteadyDuration::zero();
  if (limit_ == kUnlimited) return;
  // About one more call for each window of calls.
  const double share = static_cast<double>(weight) / static_cast<double>(std::max(limit_, weight));
  limit_ += std::max(static_cast<size_t>(static_cast<double>(weight) * share), weight / kGrowthDivisor);
  if (limit_ >= kOpenBytes) limit_ = kUnlimited;
}

void SendWindow::OnRefused(SteadyTime sent, SteadyTime now, SteadyDuration pause) {
  if (sent < shrunk_at_) return;
  limit_ = std::min(limit_, in_flight_) / 2;
  shrunk_at_ = now;
  pause_ = NextBackoff(pause_, kPauseMax, std::max(pause, kPauseMin));
  closed_until_ = now + pause_;
}

}  // namespace henge::sdk
