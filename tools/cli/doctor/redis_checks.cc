#include "tools/cli/doctor/redis_checks.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

// A member gets a warning if it has recently both lost and won the role of a partition's sequencer (its leader) this
// many times. That means flapping: a single failover moves each partition only once.
constexpr uint64_t kTermsLostWarn = 3;
constexpr double kLoopShareWarn = 0.85;
// An event loop's load is judged only over at least this much time, because a process is also busy while it starts.
constexpr uint64_t kLoopMicrosecondsMin = 10'000'000;
constexpr double kCollectionShareWarn = 0.8;
constexpr uint64_t kCacheReadsMin = 1000;
// Warn if a cache's recent hit rate falls below this fraction of its earlier rate.
constexpr double kHitRateShareWarn = 0.7;

double PartOfWhole(uint64_t part, uint64_t whole) {
  return whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole);
}

void CheckLoops(const std::string& member, const NodeStatus& status, std::vector<Finding>* findings) {
  if (status.lately("henge_typed_replies_total") == 0) return;
  for (const FigureView& busy : status.figures) {
    if (busy.name != "henge_loop_busy_microseconds_total" || busy.labels.empty()) continue;
    const std::string& shard = busy.labels.begin()->second;
    const uint64_t all = busy.lately + status.lately("henge_loop_idle_microseconds_total", shard);
    if (all < kLoopMicrosecondsMin || PartOfWhole(busy.lately, all) < kLoopShareWarn) continue;
    findings->push_back({Urgency::kWarning, member,
                         absl::StrFormat("the loop of its shard %s is busy %.0f %% of the time: commands wait for it",
                                         Escape(shard), 100 * PartOfWhole(busy.lately, all)),
                         "look for slow commands with SLOWLOG GET. One thread runs a together database: spread it with "
                         "'henge bucket convert NAME --placement spread'"});
  }
}

void CheckHitRates(const std::string& member, const NodeStatus& status, std::vector<Finding>* findings) {
  for (const FigureView& hits : status.figures) {
    if (hits.name != "henge_cache_hits_total" || hits.labels.empty()) continue;
    const std::string& cache = hits.labels.begin()->second;
    const uint64_t reads = hits.lately + status.lately("henge_cache_misses_total", cache);
    const uint64_t reads_before = hits.value + status.figure("henge_cache_misses_total", cache) - reads;
    const double rate = PartOfWhole(hits.lately, reads);
    const double rate_before = PartOfWhole(hits.value - hits.lately, reads_before);
    if (reads < kCacheReadsMin || reads_before < kCacheReadsMin || rate >= kHitRateShareWarn * rate_before) continue;
    const bool evicts = status.lately("henge_cache_evictions_total", cache) > 0;
    findings->push_back(
        {Urgency::kWarning, member,
         absl::StrFormat("the hit rate of the cache %s has fallen from %.0f %% to %.0f %%", Escape(cache),
                         100 * rate_before, 100 * rate),
         evicts ? "it evicts keys: raise its bound with 'henge bucket set NAME --max-memory SIZE'"
                : "it evicts nothing: see whether it was flushed, or clients have changed their keys or TTLs"});
  }
}

}  // namespace

void CheckRedisSide(const std::string& member, const NodeStatus& status, std::vector<Finding>* findings) {
  if (const uint64_t alone = status.lately("henge_typed_replies_total", "false"); alone > 0) {
    findings->push_back({Urgency::kCritical, member,
                         absl::StrCat("it has lately run ", alone,
                                      " commands without a majority: a lock or a job may have been given out twice"),
                         "bring the other owners back, or mend its links to them: 'henge status' names them"});
  }
  const uint64_t lost = status.lately("henge_terms_lost_total");
  if (lost >= kTermsLostWarn && status.lately("henge_terms_total", "won") >= kTermsLostWarn) {
    findings->push_back(
        {Urgency::kWarning, member,
         absl::StrCat("it has lately lost ", lost,
                      " terms as a sequencer, and won others: commands wait for each election"),
         "unless a node has just restarted, look for a slow disk, an overloaded machine or a bad link"});
  }
  CheckLoops(member, status, findings);
  const uint64_t largest = status.figure("henge_typed_largest_collection_bytes");
  const uint64_t limit = status.figure("henge_typed_collection_limit_bytes");
  if (PartOfWhole(largest, limit) >= kCollectionShareWarn) {
    findings->push_back(
        {Urgency::kWarning, member,
         absl::StrCat("a collection takes ", HumanBytes(largest), " of the ", HumanBytes(limit),
                      " that it may have: commands that add to it will fail with OOM"),
         "find it with 'redis-cli --bigkeys' and trim it, or raise limits.collection_memory on all members"});
  }
  const uint64_t evicted = status.lately("henge_resp_evicted_total") + status.lately("henge_memcached_evicted_total");
  if (evicted > 0) {
    findings->push_back({Urgency::kWarning, member,
                         absl::StrCat("it has lately closed ", evicted,
                                      " connections of Redis or Memcached clients that held too much memory"),
                         "find clients that don't read their replies with CLIENT LIST, or raise limits.reply_memory"});
  }
  CheckHitRates(member, status, findings);
}

}  // namespace henge::cli
