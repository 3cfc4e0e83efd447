#include "tools/cli/transfer/rules/send_pace.h"

namespace henge::cli {
namespace {

// A reply is slow if it takes more than the timeout divided by this. It is early if it takes less than half as long as
// that.
constexpr int kSlowAnswerParts = 4;

}  // namespace

void SendPace::End(uint64_t bytes, Clock::time_point begun, Clock::time_point now) {
  // The window grows only while it is at least half full. Requests that leave it empty say nothing about a larger
  // window.
  const bool was_used = 2 * in_flight_ >= window_;
  in_flight_ -= bytes;
  // A request that began before the last halving reflects the old window, so it is ignored.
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
