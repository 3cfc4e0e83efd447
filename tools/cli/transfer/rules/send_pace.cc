#include "tools/cli/transfer/rules/send_pace.h"

namespace henge::cli {
namespace {

// A reply counts as slow if it takes longer than timeout / kSlowAnswerParts. It counts as early if it takes less than
// half of that time.
constexpr int kSlowAnswerParts = 4;

}  // namespace

void SendPace::End(uint64_t bytes, Clock::time_point begun, Clock::time_point now) {
  // The limit on bytes in flight (the window) grows only while at least half of it is used. Fast replies under a light
  // load don't show that the nodes could handle more.
  const bool was_used = 2 * in_flight_ >= window_;
  in_flight_ -= bytes;
  // Ignore a request that began before the window was last halved, because its latency reflects the old, larger window.
  if (begun < halved_at_) return;
  const Clock::duration slow = timeout_ / kSlowAnswerParts;
  if (now - begun > slow) {
    window_ = std::max(window_ / 2, kBytesMin);
    halved_at_ = now;
  } else if (was_used && now - begun < slow / 2) {
    window_ = std::min(window_ + bytes / 2, kBytesMax);
  }
}

bool Patience::Extend(const absl::Status& status) {
  const bool is_late = absl::IsDeadlineExceeded(status) || (awaits_owners_ && absl::IsUnavailable(status));
  if (!is_late || repeats_ == kRepeatsMax) return false;
  ++repeats_;
  timeout_ *= 2;
  return true;
}

}  // namespace henge::cli
