// Decides how long a pub/sub client waits for one member. The wait is short, so that a member that has paused holds up
// nobody for long. It grows with the member's usual round trip, so that a distant member is still awaited. A pure
// value.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "core/base/time.h"

namespace henge {

// The longest that a client waits for a member that doesn't answer.
inline constexpr Duration kChannelTimeout = std::chrono::seconds(1);
// The wait for a nearby member's answer to a small call.
inline constexpr Duration kMemberWaitMin = std::chrono::milliseconds(100);

class MemberWait {
 public:
  // Returns the wait for the answer to a call of `bytes`.
  Duration For(size_t bytes) const {
    const auto mebibytes = static_cast<int64_t>(bytes >> 20);
    return std::min(kMemberWaitMin * (1 + mebibytes) + kRoundTrips * usual_, kChannelTimeout);
  }
  // One slow answer at most doubles the usual round trip, so a pause doesn't lengthen the wait at the next one.
  void NoteAnswer(Duration round_trip) { usual_ = std::min({round_trip, 2 * usual_ + kGrowth, kChannelTimeout}); }

 private:
  static constexpr int64_t kRoundTrips = 4;
  static constexpr Duration kGrowth = std::chrono::milliseconds(10);

  Duration usual_{0};
};

}  // namespace henge
