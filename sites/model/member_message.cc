#include "sites/model/member_message.h"

#include <algorithm>

namespace henge {

void FeedReport::Add(const FeedReport& other) {
  lag_ms = std::max(lag_ms, other.lag_ms);
  entries += other.entries;
  marked_segments += other.marked_segments;
  shipped_records += other.shipped_records;
  shipped_bytes += other.shipped_bytes;
  walked_records += other.walked_records;
  check_shipped += other.check_shipped;
  connected = connected || other.connected;
  recovery_point_ms = std::max(recovery_point_ms, other.recovery_point_ms);
  shipped_until_ms = std::max(shipped_until_ms, other.shipped_until_ms);
  if (failure.empty()) failure = other.failure;
}

FeedReport& MemberBacklog::Of(SiteId site) {
  const auto found = std::ranges::find(feeds, site, &FeedReport::site);
  return found != feeds.end() ? *found : feeds.emplace_back(FeedReport{.site = site});
}

}  // namespace henge
