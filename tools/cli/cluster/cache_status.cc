#include "tools/cli/cluster/cache_status.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/model/ring/bucket_changes.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

struct CacheStatus {
  const Bucket* bucket = nullptr;
  // `bytes` and `keys` are those of the fullest node.
  uint64_t bytes = 0;
  uint64_t keys = 0;
  // The three counters are sums over all nodes, each since its start.
  uint64_t hits = 0;
  uint64_t misses = 0;
  uint64_t evictions = 0;
};

std::vector<CacheStatus> CachesOf(const ClusterState& state, const std::vector<MemberAnswer>& answers) {
  std::vector<CacheStatus> caches;
  for (const Bucket& bucket : state.buckets) {
    if (!bucket.cache.has_value()) continue;
    CacheStatus& cache = caches.emplace_back(CacheStatus{&bucket});
    for (const MemberAnswer& answer : answers) {
      const auto metric = [&](const char* name) {
        return answer.status.ok() ? answer.status->figure(name, bucket.name) : 0;
      };
      cache.bytes = std::max(cache.bytes, metric("henge_cache_bytes"));
      cache.keys = std::max(cache.keys, metric("henge_cache_keys"));
      cache.hits += metric("henge_cache_hits_total");
      cache.misses += metric("henge_cache_misses_total");
      cache.evictions += metric("henge_cache_evictions_total");
    }
  }
  return caches;
}

}  // namespace

Json CachesJson(const ClusterState& state, const std::vector<MemberAnswer>& answers) {
  Json json = Json::array();
  for (const CacheStatus& cache : CachesOf(state, answers)) {
    json.push_back({{"bucket", cache.bucket->name},
                    {"eviction", NameOf(cache.bucket->cache->eviction)},
                    {"max_memory_bytes", cache.bucket->cache->bytes_max},
                    {"fullest_node_bytes", cache.bytes},
                    {"fullest_node_keys", cache.keys},
                    {"hits", cache.hits},
                    {"misses", cache.misses},
                    {"evicted_copies", cache.evictions}});
  }
  return json;
}

void PrintCaches(const ClusterState& state, const std::vector<MemberAnswer>& answers, std::ostream& out) {
  const std::vector<CacheStatus> caches = CachesOf(state, answers);
  if (caches.empty()) return;
  constexpr auto kRight = Table::Align::kRight;
  Table table({{"CACHE"},
               {"EVICTION"},
               {"FULLEST NODE", kRight},
               {"ITS KEYS", kRight},
               {"HITS", kRight},
               {"MISSES", kRight},
               {"HIT RATE", kRight},
               {"EVICTED COPIES", kRight}});
  for (const CacheStatus& cache : caches) {
    const auto reads = static_cast<double>(cache.hits + cache.misses);
    table.AddRow({cache.bucket->name, NameOf(cache.bucket->cache->eviction),
                  absl::StrCat(HumanBytes(cache.bytes), " of ", HumanBytes(cache.bucket->cache->bytes_max)),
                  absl::StrCat(cache.keys), absl::StrCat(cache.hits), absl::StrCat(cache.misses),
                  reads == 0 ? "-" : absl::StrFormat("%.1f%%", 100 * static_cast<double>(cache.hits) / reads),
                  absl::StrCat(cache.evictions)});
  }
  table.Print(out << '\n');
}

}  // namespace henge::cli
