#include "coordinator/own_commands/cache_refill.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>
#include <span>

#include "coordinator/own_commands/own_commands.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr Duration kRefillRetryPause = std::chrono::milliseconds(250);
// A node becomes ready without its copies once it could get none for so long.
constexpr Duration kRefillStallTime = std::chrono::seconds(10);
// A large collection arrives after the reply. But a node with less memory than the others never holds all keys, so a
// cache waits for late ones only for this time in all.
constexpr Duration kLateKeysTimeMax = std::chrono::seconds(30);
constexpr Duration kLateKeysPause = std::chrono::milliseconds(50);
constexpr size_t kResentKeysMax = 512;
// A sequencer of release 0.5 puts all keys of a job into one batch, however large they are.
constexpr size_t kResentKeysOfOlderMax = 16;

std::bitset<kPartitionCount> OwnedPartitionsOf(const Ring& ring, BucketId id, MemberId member) {
  std::bitset<kPartitionCount> owned;
  const Bucket* const cache = ring.state().FindBucket(id);
  for (size_t i = 0; cache != nullptr && i < cache->tablets.size(); ++i) {
    const PartitionId partition = cache->tablets[i].partition;
    owned[partition.value()] = ring.IsOwner(partition, member) && ring.Owners(partition).size() > 1;
  }
  return owned;
}

// The copy of a conversion has no name yet, and no jobs.
bool IsServedCache(const Bucket* bucket) {
  return bucket != nullptr && bucket->cache.has_value() && !bucket->name.empty();
}

}  // namespace

void CacheRefill::UpdateRing(RingPtr ring) {
  const RingPtr before = std::exchange(ring_, std::move(ring));
  for (const Bucket& bucket : ring_->state().buckets) {
    if (!IsServedCache(&bucket)) continue;
    std::bitset<kPartitionCount> gained = OwnedPartitionsOf(*ring_, bucket.id, parts_.self);
    if (before != nullptr) gained &= ~OwnedPartitionsOf(*before, bucket.id, parts_.self);
    if (gained.none()) continue;
    const auto [progress, is_new] = running_.try_emplace(bucket.id);
    progress->second.due |= gained;
    progress->second.advanced_at = parts_.env.clock.Now();
    if (is_new) tasks_.Spawn(Refill(bucket.id));
  }
}

bool CacheRefill::IsCopying() const {
  const MonotonicTime now = parts_.env.clock.Now();
  return std::ranges::any_of(running_,
                             [now](const auto& one) { return now < one.second.advanced_at + kRefillStallTime; });
}

const Bucket* CacheRefill::FindCache(BucketId id) const {
  const Bucket* const bucket = ring_->state().FindBucket(id);
  return !stopped_ && IsServedCache(bucket) ? bucket : nullptr;
}

Task<void> CacheRefill::Refill(BucketId id) {
  const ShardEnvironment& env = parts_.env;
  Progress& progress = running_.at(id);
  // The shards get the ring in this time.
  co_await SleepUntil(env.executor, env.clock.Now() + kLateKeysPause);
  while (progress.due.any()) {
    const std::bitset<kPartitionCount> partitions = std::exchange(progress.due, {});
    for (uint32_t segment = 0; segment < kRingSegments && FindCache(id) != nullptr;) {
      if (const uint32_t partition = segment / kPartitionSegments; !partitions[partition]) {
        segment = (partition + 1) * kPartitionSegments;
        continue;
      }
      const absl::StatusOr<uint32_t> next = co_await CopyPage(id, segment);
      if (next.ok()) {
        segment = *next;
        progress.advanced_at = env.clock.Now();
        continue;
      }
      env.tracer.Event(Severity::kDebug, "CacheRefillFailed", {{"why", std::string(next.status().message())}});
      co_await SleepUntil(env.executor, env.clock.Now() + kRefillRetryPause);
    }
  }
  running_.erase(id);
}

// The reply to a job says only that a majority has its keys. So the lists are compared again.
Task<absl::StatusOr<uint32_t>> CacheRefill::CopyPage(BucketId id, uint32_t segment) {
  const ShardEnvironment& env = parts_.env;
  Progress& progress = running_.at(id);
  absl::StatusOr<Page> page = co_await ListMissing(id, segment);
  if (!page.ok()) co_return page.status();
  uint32_t end = page->end;
  for (Duration pause{0}; !page->missing.empty(); pause = std::min(2 * pause + kLateKeysPause, kRefillStallTime / 4)) {
    const MonotonicTime begun = env.clock.Now();
    const absl::StatusOr<std::vector<std::string>> sent = co_await Resend(id, std::move(page->missing));
    if (!sent.ok()) co_return sent.status();
    if (sent->empty() || progress.waited >= kLateKeysTimeMax) break;
    co_await SleepUntil(env.executor, env.clock.Now() + pause);
    page = co_await ListMissing(id, segment);
    if (!page.ok()) co_return page.status();
    end = std::min(end, page->end);
    // Other keys were written meanwhile, and so are on their way.
    const std::set<std::string_view> awaited(sent->begin(), sent->end());
    std::erase_if(page->missing, [&awaited](const std::string& key) { return !awaited.contains(key); });
    if (pause > Duration{0}) progress.waited += env.clock.Now() - begun;
    progress.advanced_at = env.clock.Now();
  }
  co_return end;
}

Task<absl::StatusOr<CacheRefill::Page>> CacheRefill::ListMissing(BucketId id, uint32_t segment) {
  Completion<CacheAnswers> asking;
  parts_.cluster.AskCaches({id, segment, CacheQuestion::kKeysMax},
                           [asking](CacheAnswers answers) mutable { asking.Set(std::move(answers)); });
  CacheAnswers answers = co_await asking;
  const Bucket* const cache = FindCache(id);
  if (cache == nullptr) co_return absl::NotFoundError("the cache was dropped");
  Page page{.missing = {}, .end = kRingSegments};
  for (const auto& [member, contents] : answers) page.end = std::min(page.end, contents.end);
  if (page.end <= segment) co_return absl::DataLossError("a member's list of a cache's keys ends before it begins");
  const auto is_own = [&](PartitionId one) { return cache->tablets.Uses(one) && ring_->IsOwner(one, parts_.self); };
  for (uint32_t number = segment / kPartitionSegments; number * kPartitionSegments < page.end; ++number) {
    const PartitionId partition(static_cast<uint16_t>(number));
    if (!is_own(partition)) continue;
    if (absl::Status answered = CheckOwnersAnswered(partition, answers); !answered.ok()) co_return answered;
  }
  const std::vector<std::string>& own_keys = answers[parts_.self].keys;
  const std::set<std::string_view> held(own_keys.begin(), own_keys.end());
  std::set<std::pair<uint32_t, std::string_view>> missing;
  for (const auto& [member, contents] : answers) {
    for (const std::string& key : contents.keys) {
      const PartitionId partition = PartitionOf(key);
      if (held.contains(key) || !is_own(partition)) continue;
      const uint32_t at = RingSegmentOf(RecordKey{partition, id, key});
      if (at >= segment && at < page.end) missing.emplace(at, ClientKey(*cache, key));
    }
  }
  for (const auto& [at, key] : missing) page.missing.emplace_back(key);
  co_return page;
}

absl::Status CacheRefill::CheckOwnersAnswered(PartitionId partition, const CacheAnswers& answers) const {
  size_t answered = 0;
  for (const MemberId owner : ring_->Owners(partition)) {
    if (answers.contains(owner)) {
      ++answered;
    } else if (owner == parts_.self || parts_.is_alive(owner)) {
      return absl::UnavailableError("an owner of the cache has not answered");
    }
  }
  if (answered >= QuorumOf(*ring_, partition)) return absl::OkStatus();
  return absl::UnavailableError("too few owners of the cache answer");
}

Task<absl::StatusOr<std::vector<std::string>>> CacheRefill::Resend(BucketId id, std::vector<std::string> keys) {
  std::vector<std::string> existing;
  for (std::span<const std::string> rest = keys; !rest.empty();) {
    const Bucket* const cache = FindCache(id);
    if (cache == nullptr) co_return absl::NotFoundError("the cache was dropped");
    const size_t most = ring_->state().level >= kLevelOfWatchUses ? kResentKeysMax : kResentKeysOfOlderMax;
    const std::span<const std::string> some = rest.first(std::min(most, rest.size()));
    absl::StatusOr<std::vector<std::string>> sent = co_await ResendCachedKeys(&parts_.dispatcher, cache->name, some);
    if (!sent.ok()) co_return sent.status();
    std::ranges::move(*sent, std::back_inserter(existing));
    rest = rest.subspan(some.size());
    running_.at(id).advanced_at = parts_.env.clock.Now();
  }
  co_return existing;
}

}  // namespace henge
