#include "replica/hints/hint_route.h"

#include <algorithm>
#include <iterator>

namespace henge {

HintRoute RouteOf(const Ring& ring, const HintKey& key) {
  HintRoute route;
  const bool is_dropped = ring.state().IsDropped(key.record.bucket, key.record.partition);
  if (is_dropped || ring.state().FindBucket(ListedBucketOf(key.record.bucket)) == nullptr) {
    route.fate = is_dropped ? HintFate::kDrop : HintFate::kWait;
    return route;
  }
  const auto owners = ring.Owners(key.record.partition);
  const auto others = ring.Others(key.record.partition);
  if (others.empty() && ring.IsOwner(key.record.partition, key.target)) {
    route.to = {key.target};
  } else {
    // A new holder may have compared its copy with the target already, so all get the record.
    route.to.assign(owners.begin(), owners.end());
    std::copy_if(others.begin(), others.end(), std::back_inserter(route.to),
                 [&](MemberId other) { return !ring.IsOwner(key.record.partition, other); });
    route.redirected = true;
  }
  if (!route.to.empty()) route.fate = HintFate::kDeliver;
  return route;
}

}  // namespace henge
