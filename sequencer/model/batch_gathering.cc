#include "sequencer/model/batch_gathering.h"

#include <algorithm>
#include <cstdint>

#include "core/base/check.h"

namespace henge {

void BatchGathering::OnCommit(MonotonicTime now, Duration round, size_t answered, size_t waiting) {
  expected_ = answered + waiting;
  round_ = round;
  joined_in_round_ = waiting;
  wait_until_ = now + std::min(kRoundsOfWait * round, kWaitMax);
  last_look_.reset();
}

std::optional<MonotonicTime> BatchGathering::Look(MonotonicTime now, size_t joined) {
  const Sight sight{now, joined};
  if (IsComplete(joined) || now >= wait_until_ || (last_look_.has_value() && !KeepsGrowing(*last_look_, sight))) {
    expected_ = 0;
    return std::nullopt;
  }
  last_look_ = sight;
  return std::min(now + std::clamp(round_ / kLooksPerRound, kLookMin, kLookMax), wait_until_);
}

// Compares the two rates without a division.
bool BatchGathering::KeepsGrowing(const Sight& before, const Sight& now) const {
  HENGE_CHECK(now.joined >= before.joined);
  const auto gain = static_cast<int64_t>(now.joined - before.joined);
  return gain * round_ > kBurstFactor * static_cast<int64_t>(joined_in_round_) * (now.at - before.at);
}

}  // namespace henge
