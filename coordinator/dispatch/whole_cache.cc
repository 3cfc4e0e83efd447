#include "coordinator/dispatch/whole_cache.h"

#include <algorithm>
#include <set>
#include <utility>

#include "coordinator/dispatch/job_waves.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"

namespace henge {
namespace {

// Maximum number of partitions in which a flush or a listing has jobs in flight.
constexpr size_t kCacheWaveJobs = 128;

Completion<CacheAnswers> AskAboutCache(DispatchCall* call, const CacheQuestion& question) {
  Completion<CacheAnswers> answered;
  call->core().cluster.AskCaches(question,
                                 [answered](CacheAnswers answers) mutable { answered.Set(std::move(answers)); });
  return answered;
}

size_t SilentOwners(const Ring& ring, PartitionId partition, const CacheAnswers& answers) {
  return std::ranges::count_if(ring.Owners(partition), [&answers](MemberId owner) { return !answers.contains(owner); });
}

// Returns the partitions that may hold keys of the cache. A partition is skipped only if all its owners report it
// unused, and have the same version of the cluster state as this node.
std::vector<PartitionId> PartitionsToFlush(const Ring& ring, CacheAnswers answers) {
  std::erase_if(answers, [&ring](const auto& answer) { return answer.second.version != ring.version(); });
  std::vector<bool> in_use(kPartitionCount);
  for (const auto& [member, contents] : answers) {
    for (const PartitionId partition : contents.partitions) in_use[partition.value()] = true;
  }
  std::vector<PartitionId> partitions;
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    if (in_use[p] || SilentOwners(ring, PartitionId(p), answers) > 0) partitions.emplace_back(p);
  }
  return partitions;
}

absl::Status CacheOutOfReach() {
  return absl::UnavailableError("too few owners of the cache answer to list it: start those that are missing");
}

using SegmentKeys = std::set<std::pair<uint32_t, std::string>>;

// Returns the keys that any member holds, from `*segment` up to the first segment at which some member's list ends.
// Advances `*segment` past them.
absl::StatusOr<SegmentKeys> HeldCacheKeys(const Ring& ring, const Bucket& cache, const CacheAnswers& answers,
                                          uint32_t* segment) {
  const auto first = static_cast<uint16_t>(*segment / kPartitionSegments);
  // A page of keys never extends past its tablet, because the next tablet need not lie in the next partition.
  const uint32_t limit = cache.tablets.is_ranged() ? (first + 1) * kPartitionSegments : kRingSegments;
  CacheContents all{.end = limit};
  for (const auto& [member, contents] : answers) all.Add(contents);
  if (all.end <= *segment) return absl::DataLossError("a member's list of a cache's keys ends before it begins");
  for (uint32_t p = first; p * kPartitionSegments < all.end; ++p) {
    const PartitionId partition(static_cast<uint16_t>(p));
    if (!cache.tablets.Uses(partition)) continue;
    if (SilentOwners(ring, partition, answers) >= QuorumOf(ring, partition)) return CacheOutOfReach();
  }
  SegmentKeys keys;
  for (const std::string& key : all.keys) {
    const uint32_t at = RingSegmentOf(RecordKey{PartitionOf(key), cache.id, key});
    if (at >= *segment && at < all.end) keys.emplace(at, ClientKey(cache, key));
  }
  *segment = all.end;
  if (cache.tablets.is_ranged() && all.end == limit)
    *segment = cache.tablets.PartitionAfter(PartitionId(first)) * kPartitionSegments;
  return keys;
}

}  // namespace

Task<absl::StatusOr<KeyTotals>> CountCache(DispatchCall* call, const Bucket* cache) {
  const Completion<CacheAnswers> asking = AskAboutCache(call, {cache->id});
  const CacheAnswers answers = co_await asking;
  std::map<MemberId, KeyTotals> held;
  for (const auto& [member, contents] : answers) held[member] = {contents.count, contents.count};
  co_return EstimateKeys(*call->core().ring, *cache, held);
}

// The keys that the members list are only candidates, because a member's copy may be stale. Only the sequencer knows
// which keys still exist, so it is asked for each key's type.
Task<absl::StatusOr<std::vector<ScanRecord>>> ListCache(DispatchCall* call, const Bucket* cache, uint32_t keys,
                                                        uint32_t* segment) {
  const Completion<CacheAnswers> asking =
      AskAboutCache(call, {cache->id, *segment, std::min(keys, CacheQuestion::kKeysMax)});
  const CacheAnswers answers = co_await asking;
  const absl::StatusOr<SegmentKeys> held = HeldCacheKeys(*call->core().ring, *cache, answers, segment);
  if (!held.ok()) co_return held.status();
  const CommandSpec& type = *FindKeyCommand("type");
  std::vector<ScanRecord> records;
  for (auto next = held->begin(); next != held->end();) {
    std::vector<RoutedJob> jobs;
    auto key = next;
    for (uint32_t taken = 0; next != held->end() && jobs.size() < kCacheWaveJobs && taken < CacheQuestion::kKeysMax;
         ++next, ++taken) {
      const std::string route(PartitionTag(PartitionId(static_cast<uint16_t>(next->first / kPartitionSegments))));
      if (jobs.empty() || jobs.back().route != route) jobs.push_back({route, call->JobIn(*cache)});
      jobs.back().Add(type, {"type", next->second});
    }
    co_await RunWave(call, cache, &jobs);
    if (!call->reply().exclusive) co_return CacheOutOfReach();
    for (const RoutedJob& job : jobs) {
      for (const std::string& reply : job.replies) {
        const auto* const name =
            std::ranges::find_if(kKeyTypeNames, [&reply](std::string_view one) { return reply.find(one) == 1; });
        if (name == std::end(kKeyTypeNames))
          co_return call->reply().status.ok() ? CacheOutOfReach() : call->reply().status;
        if (name != kKeyTypeNames)
          records.push_back({.key = key->second, .type = static_cast<KeyType>(name - kKeyTypeNames)});
        ++key;
      }
    }
  }
  co_return records;
}

Task<std::string> FlushCache(DispatchCall* call, const Bucket* cache) {
  std::vector<PartitionId> partitions;
  for (const Tablet& tablet : cache->tablets.listed()) {
    if (call->slots() == nullptr || call->slots()->Meets(tablet)) partitions.push_back(tablet.partition);
  }
  if (cache->tablets.is_per_slot()) {
    const RingPtr ring = call->core().ring;
    const Completion<CacheAnswers> asking = AskAboutCache(call, {.bucket = cache->id, .asks_partitions = true});
    partitions = PartitionsToFlush(*ring, co_await asking);
    if (const SlotShare* const share = call->slots(); share != nullptr) {
      std::erase_if(partitions, [share](PartitionId partition) { return !share->slots[partition.value()]; });
    }
  }
  const CommandSpec& flush = *FindKeyCommand("flushdb");
  while (!partitions.empty()) {
    std::vector<RoutedJob> jobs;
    for (; !partitions.empty() && jobs.size() < kCacheWaveJobs; partitions.pop_back()) {
      jobs.push_back({std::string(PartitionTag(partitions.back())), call->JobIn(*cache)});
      jobs.back().Add(flush, CommandWords(1, "flushdb"));
    }
    co_await RunWave(call, cache, &jobs);
    for (const RoutedJob& job : jobs) {
      if (job.replies.front().starts_with('-')) co_return call->FailInPart(job.replies.front());
    }
  }
  co_return "+OK\r\n";
}

}  // namespace henge
