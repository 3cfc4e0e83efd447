#include "replica/reaping/backlog_watch.h"

#include <algorithm>
#include <utility>

#include "core/model/ring/bucket.h"
#include "core/runtime/timer_await.h"

namespace henge {

void BacklogWatch::Check() {
  if (is_watching_ || CountWatchedBuckets().empty()) return;
  is_watching_ = true;
  scope_.Spawn(Watch());
}

Task<void> BacklogWatch::Watch() {
  for (CountsOfBuckets watched = CountWatchedBuckets(); !watched.empty(); watched = CountWatchedBuckets()) {
    absl::erase_if(books_.throttles, [&watched](const auto& one) { return !watched.contains(one.first); });
    for (const auto& [bucket, counts] : watched) {
      WriteThrottle& throttle = books_.throttles[bucket];
      throttle.NoteCounts(counts);
      if (throttle.rate().has_value()) ++figures_.slowdowns;
    }
    co_await SleepUntil(env_.executor, env_.clock.Now() + WriteThrottle::kPeriod);
  }
  books_.throttles.clear();
  is_watching_ = false;
}

BacklogWatch::CountsOfBuckets BacklogWatch::CountWatchedBuckets() const {
  CountsOfBuckets all;
  for (const BucketKeys& keys : engine_.CountKeys(env_.clock.WallNow().time_since_epoch().count())) {
    WriteThrottle::Counts& counts = all[ListedBucketOf(keys.bucket)];
    counts.records += keys.records;
    counts.dead += keys.records - std::min(keys.live, keys.records);
    counts.surely_dead += keys.records - std::min(keys.live + keys.undecided, keys.records);
    counts.erased += keys.erased;
  }
  // While the rounds wait for a member or a site, slower writers would not help.
  std::erase_if(all, [this](const auto& one) {
    return one.second.surely_dead < WriteThrottle::kOverdueRecordsMin || !can_reap_(one.first);
  });
  return all;
}

}  // namespace henge
