#include "membership/model/gossip/clock_watch.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

namespace henge {

std::optional<int64_t> ClockWatch::AheadMs(std::span<const MemberId> live, WallTime wall, MonotonicTime now) const {
  const int64_t own = LeadMs(wall, now);
  std::vector<int64_t> ahead;
  for (MemberId peer : live) {
    const auto found = leads_.find(peer);
    if (found != leads_.end()) ahead.push_back(own - found->second);
  }
  if (ahead.empty() || ahead.size() * 2 <= live.size()) return std::nullopt;
  // The lower median of the distances: off only if more than half of the peers say so.
  const auto middle = ahead.begin() + static_cast<ptrdiff_t>((ahead.size() - 1) / 2);
  std::nth_element(ahead.begin(), middle, ahead.end(), [](int64_t a, int64_t b) { return std::abs(a) < std::abs(b); });
  return *middle;
}

}  // namespace henge
