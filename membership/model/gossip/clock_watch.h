// How far this node's wall clock is off the clocks of its peers.
//
// A value of the gossip's loop; pure: the caller passes the times. It remembers for each peer by how much the peer's
// wall clock leads this node's monotonic clock. A jump of this node's own clock therefore shows at once.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/time.h"

namespace henge {

// A clock that is further off makes stamps that the other nodes refuse to exceed (P9).
inline constexpr int64_t kClockOffMaxMs = kHlcAheadMaxMs;

class ClockWatch {
 public:
  // The peer's clock showed `theirs` at `when`, the middle of a round trip.
  void Hear(MemberId peer, WallTime theirs, MonotonicTime when) { leads_[peer] = LeadMs(theirs, when); }

  // By how many milliseconds this node's clock is ahead (behind: below 0) of the clocks of most peers in `live`. None
  // until most of them were heard: then a single peer with a wrong clock can't make this one look wrong. Of two nodes
  // neither can tell which is right.
  std::optional<int64_t> AheadMs(std::span<const MemberId> live, WallTime wall, MonotonicTime now) const;

 private:
  static int64_t LeadMs(WallTime wall, MonotonicTime now) {
    return wall.time_since_epoch().count() -
           std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count();
  }

  std::map<MemberId, int64_t> leads_;
};

}  // namespace henge
