#include "replica/reaping/backlog_watch.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/runtime/timer_await.h"

namespace henge {
namespace {

struct WriteLimitFigure : FigureSet {
  explicit WriteLimitFigure(const std::string& name) : bucket{"bucket", name} {}

  FigureLabel bucket;
  Gauge limit{
      this, "henge_reaping_write_limit",
      "Keys per second to which this node limits a bucket's writes, which outran the reaping. 0 or absent: none.",
      bucket};
};

}  // namespace

void BacklogWatch::Check() {
  if (is_watching_ || CountWatchedBuckets().empty()) return;
  is_watching_ = true;
  scope_.Spawn(Watch());
}

Task<void> BacklogWatch::Watch() {
  for (CountsOfBuckets watched = CountWatchedBuckets(); !watched.empty(); watched = CountWatchedBuckets()) {
    absl::erase_if(books_.throttles, [&watched](const auto& one) { return !watched.contains(one.first); });
    for (const auto& [bucket, counts] : watched) Adjust(bucket, counts);
    co_await SleepUntil(env_.executor, env_.clock.Now() + WriteThrottle::kPeriod);
  }
  books_.throttles.clear();
  is_watching_ = false;
}

void BacklogWatch::Adjust(BucketId bucket, const WriteThrottle::Counts& counts) {
  WriteThrottle& throttle = books_.throttles[bucket];
  const std::optional<double> former = throttle.rate();
  throttle.NoteCounts(counts);
  const std::optional<double> rate = throttle.rate();
  if (!rate.has_value()) return;
  ++figures_.slowdowns;
  if (former.has_value() && *former <= *rate) return;
  env_.tracer.Event(Severity::kWarning, "WritesThrottled",
                    {{"bucket", find_reapable_(bucket)->name},
                     {"keys_per_second", static_cast<uint64_t>(*rate)},
                     {"dead_records", counts.dead}});
}

BacklogWatch::CountsOfBuckets BacklogWatch::CountWatchedBuckets() const {
  CountsOfBuckets all;
  for (const BucketKeys& keys : engine_.CountKeys(env_.clock.WallNow().time_since_epoch().count())) {
    WriteThrottle::Counts& counts = all[ListedBucketOf(keys.bucket)];
    counts.records += keys.records;
    counts.dead += keys.records - std::min(keys.live, keys.records);
    counts.surely_dead += keys.records - std::min(keys.live + keys.undecided, keys.records);
    counts.cleared += keys.cleared;
  }
  // Skip buckets with few dead records, and buckets whose tombstone collection waits for an unreachable member or site.
  // Slowing the writers would not help there.
  std::erase_if(all, [this](const auto& one) {
    return one.second.surely_dead < WriteThrottle::kOverdueRecordsMin || find_reapable_(one.first) == nullptr;
  });
  return all;
}

// The first bucket is listed without a limit too, so that a healthy node shows that it has the metric.
void AddWriteLimits(const ReapBooks& books, const ClusterState& state, FigureList* list) {
  for (const Bucket& bucket : state.buckets) {
    const WriteThrottle* const throttle = books.ThrottleOf(bucket.id);
    const double rate = throttle == nullptr ? 0 : throttle->rate().value_or(0);
    if (rate == 0 && &bucket != &state.buckets.front()) continue;
    WriteLimitFigure figure(bucket.name);
    figure.limit = static_cast<uint64_t>(rate);
    list->Add(figure);
  }
}

}  // namespace henge
