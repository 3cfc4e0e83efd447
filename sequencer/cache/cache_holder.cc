#include "sequencer/cache/cache_holder.h"

#include <algorithm>
#include <chrono>

#include "core/base/check.h"
#include "core/model/ring/bucket_changes.h"

namespace henge {
namespace {

constexpr Duration kCacheTidyPause = std::chrono::milliseconds(100);
constexpr Duration kBusyCacheTidyPause = std::chrono::milliseconds(1);
// ReadItems() stops after the item that takes its reply past this size.
constexpr size_t kItemBytesOfAnswer = size_t{256} << 10;

}  // namespace

void CacheHolder::Start(std::shared_ptr<CacheMemory> memory, ChangeFn on_change) {
  memory_ = std::move(memory);
  on_change_ = std::move(on_change);
  UpdateRing(ring_);
}

void CacheHolder::UpdateRing(RingPtr ring) {
  const RingPtr before = std::exchange(ring_, std::move(ring));
  if (memory_ == nullptr) return;
  if (!caches_.empty()) EmptyMovedPartitions(*before);
  const auto wanted = static_cast<double>(CacheBytesOf(ring_->state()));
  for (const Bucket& bucket : ring_->state().buckets) {
    if (!bucket.cache.has_value()) continue;
    const double share = std::min(static_cast<double>(memory_->bytes_max) / wanted, 1.0);
    const auto hold = [&](const Bucket& held) {
      if (!caches_.contains(held.id)) Add({.id = held.id, .name = bucket.name});
      CacheTable& table = caches_.at(held.id).table;
      if (held.tablets.is_ranged()) table.FollowTablets(held.tablets);
      table.Configure(
          {static_cast<uint64_t>(share * static_cast<double>(bucket.cache->bytes_max)), bucket.cache->eviction});
    };
    hold(bucket);
    const BucketSwap* const swap = ring_->state().FindSwap(bucket.id);
    if (swap != nullptr && swap->copy.has_value()) hold(*swap->copy);
  }
  for (auto& [bucket, cache] : caches_) {
    if (ring_->state().FindBucket(bucket) != nullptr || std::exchange(cache.dropped, true)) continue;
    for (uint16_t p = 0; p < kPartitionCount; ++p) cache.table.Empty(PartitionId(p));
  }
  if (!caches_.empty() && !std::exchange(tidies_, true)) env_.executor.Post([this] { Tidy(); });
}

void CacheHolder::Add(const Bucket& bucket) {
  HENGE_CHECK(memory_ != nullptr);
  if (process_ == 0) process_ = memory_->Process(env_.random.Next64());
  const auto on_loss = [this, id = bucket.id](CacheTable::Loss loss, PartitionId partition, std::string_view key) {
    if (loss == CacheTable::Loss::kPagesFreed) {
      if (on_pages_freed_ != nullptr) on_pages_freed_({partition, id, std::string(key)});
      return;
    }
    CacheMetrics& metrics = caches_.at(id).metrics;
    ++(loss == CacheTable::Loss::kEvicted ? metrics.evictions : metrics.expired);
    on_change_(partition, id, key);
  };
  caches_.emplace(bucket.id, HeldCache{CacheMetrics(bucket.name),
                                       {bucket.id, memory_->UsageOf(bucket.id), memory_->shards, now().tick, on_loss}});
}

// Empties the partitions whose cached copies may be stale after a change of owners, because stale copies must stay on a
// minority of the owners (T25). A node empties a partition that it doesn't own, so a new owner starts empty. All owners
// empty a partition that has fewer owners than before. A node that has skipped a cluster state can rule out neither
// case, and empties each changed partition.
void CacheHolder::EmptyMovedPartitions(const Ring& before) {
  const bool skipped = ring_->version().value() > before.version().value() + 1;
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    const PartitionId partition(p);
    if (ring_->Epoch(partition) == before.Epoch(partition)) continue;
    const bool shorter = ring_->Owners(partition).size() < before.Owners(partition).size();
    if (!skipped && !shorter && ring_->IsOwner(partition, self_)) continue;
    for (auto& [bucket, cache] : caches_) cache.table.Empty(partition);
  }
}

// The timer may capture `this`, because the loop drops its timers before this object is destroyed.
void CacheHolder::Tidy() {
  bool busy = false;
  for (auto& [bucket, cache] : caches_) busy = cache.table.Tidy(now()) || busy;
  std::erase_if(caches_, [](const auto& one) {
    return one.second.dropped && one.second.table.size() == 0 && one.second.runs == 0;
  });
  tidies_ = !caches_.empty();
  if (tidies_)
    env_.executor.RunAt(env_.clock.Now() + (busy ? kBusyCacheTidyPause : kCacheTidyPause), [this] { Tidy(); });
}

HeldCache* CacheHolder::Of(BucketId bucket) {
  const auto found = caches_.find(bucket);
  return found == caches_.end() || found->second.dropped ? nullptr : &found->second;
}

CacheTime CacheHolder::now() const {
  constexpr Duration kTick = Duration(std::chrono::seconds(1)) / kCacheTicksPerSecond;
  return {static_cast<CacheTick>(env_.clock.Now().time_since_epoch() / kTick),
          env_.clock.WallNow().time_since_epoch().count()};
}

absl::Status CacheHolder::CheckKnows(const CacheBatch& batch) const {
  for (const CacheWrites& writes : batch.writes) {
    if (writes.bucket >= ring_->state().next_bucket_id) return absl::AbortedError("it has yet to learn of the cache");
  }
  return absl::OkStatus();
}

void CacheHolder::Take(PartitionId partition, const CacheBatch& batch, bool trusted) {
  const bool is_owner = trusted && ring_->IsOwner(partition, self_);
  CacheKeys incomplete;
  for (const CacheWrites& writes : batch.writes) {
    HeldCache* const cache = Of(writes.bucket);
    if (cache == nullptr || ring_->state().IsDropped(writes.bucket, partition)) continue;
    const bool stores = is_owner && std::ranges::count(batch.processes, process_) > 0;
    cache->table.Take(partition, batch.ballot, writes, stores, now());
    if (writes.flushes) on_change_(partition, writes.bucket, "");
    for (const CacheChange& change : writes.changes) {
      if (change.is_new) on_change_(partition, writes.bucket, change.key);
      if (is_owner && change.patch.count > 0 && cache->table.Find(partition, change.key) == nullptr)
        incomplete.keys.push_back({{partition, writes.bucket, change.key}, batch.ballot});
    }
  }
  if (!incomplete.keys.empty()) incomplete_[partition] = std::move(incomplete);
}

std::string CacheHolder::TakeAnswer(PartitionId partition) {
  const auto noted = incomplete_.extract(partition);
  return noted.empty() ? std::string() : std::string(kLacksPages) + noted.mapped().Encode();
}

CachePatch CacheHolder::PagesOf(const CachePageQuestion& question) {
  HeldCache* const cache = Of(question.key.bucket);
  if (cache == nullptr || question.holder != self_) return {};
  const CacheEntry* const entry = cache->table.Find(question.key.partition, question.key.key);
  if (entry == nullptr || entry->ballot != question.ballot || entry->pages() == nullptr) return {};
  uint32_t next = question.first;
  return entry->pages()->Read(/*since=*/0, &next, cache->table.step_bytes());
}

CacheCopy CacheHolder::CopyOf(const CacheKeys::Key& key, Term term) {
  HeldCache* const cache = Of(key.name.bucket);
  if (cache == nullptr) return {};
  CacheCopy copy{.has_older = cache->table.HasOlderThan(key.name.partition, term)};
  if (const CacheEntry* const entry = cache->table.Find(key.name.partition, key.name.key); entry != nullptr) {
    copy.ballot = entry->ballot;
    copy.expires_at_ms = entry->expires_at_ms;
    if (entry->ballot > key.number) copy.item = entry->item();
  }
  return copy;
}

void CacheHolder::Touch(const CacheKeys& used) {
  for (const auto& [name, frequency] : used.keys) {
    HeldCache* const cache = Of(name.bucket);
    CacheEntry* const entry = cache == nullptr ? nullptr : cache->table.Find(name.partition, name.key);
    if (entry != nullptr) entry->Touch(now().tick, static_cast<uint8_t>(frequency));
  }
}

CacheContents CacheHolder::Answer(const CacheQuestion& question) {
  const HeldCache* const cache = Of(question.bucket);
  CacheContents contents = cache == nullptr ? CacheContents() : cache->table.Answer(question);
  if (cache != nullptr && question.recent_s > 0)
    contents.recent = cache->table.RecentProgress(question.recent_s, now().tick);
  contents.version = ring_->version();
  return contents;
}

std::vector<CopiedKey> CacheHolder::ReadItems(BucketId bucket, std::span<const CopiedKey> keys) {
  HeldCache* const cache = Of(bucket);
  std::vector<CopiedKey> items;
  const CacheTick tick = now().tick;
  for (size_t bytes = 0; cache != nullptr && items.size() < keys.size() && bytes < kItemBytesOfAnswer;) {
    const CopiedKey& asked = keys[items.size()];
    const RecordKey& key = asked.key;
    if (const CacheEntry* const entry = cache->table.Find(key.partition, key.key); entry != nullptr) {
      items.push_back({key, std::string(entry->item()), entry->ballot, entry->expires_at_ms, tick - entry->used,
                       entry->FrequencyAt(tick)});
      if (entry->pages() != nullptr) {
        CopiedKey& item = items.back();
        item.next_page = asked.next_page;
        item.patch = entry->pages()->Read(asked.patch.base, &item.next_page, cache->table.step_bytes());
      }
    } else {
      items.push_back({key});
    }
    bytes += key.key.size() + items.back().bytes.size() + items.back().patch.bytes();
  }
  return items;
}

void CacheHolder::StoreItems(BucketId bucket, PartitionId target, std::span<CopiedKey> items) {
  HeldCache* const cache = Of(bucket);
  if (cache == nullptr) return;
  CacheWrites writes{bucket};
  for (CopiedKey& item : items) {
    writes.changes.push_back({item.key.key, std::move(item.bytes), item.expires_at_ms, item.frequency, /*is_new=*/true,
                              std::move(item.patch)});
  }
  const CacheTime time = now();
  if (!cache->table.TakeCopies(target, std::move(writes), time)) return;
  for (const CopiedKey& item : items) {
    CacheEntry* const entry = cache->table.Find(target, item.key.key);
    if (entry != nullptr) entry->used = entry->shared = time.tick - item.idle_ticks;
  }
}

void CacheHolder::EmptyTarget(BucketId bucket, PartitionId target) {
  if (HeldCache* const cache = Of(bucket)) cache->table.Empty(target);
}

void CacheHolder::AddMetrics(FigureList* sum) {
  for (auto& [bucket, cache] : caches_) {
    // Skip the bucket that a running conversion is filling: it has no name yet to label the metrics with.
    if (cache.dropped || ring_->state().FindBucket(bucket)->name.empty()) continue;
    cache.metrics.keys = cache.table.listed_size();
    cache.metrics.bytes = cache.table.bytes();
    cache.metrics.bytes_max = cache.table.settings().bytes_max / memory_->shards;
    sum->Add(cache.metrics);
  }
}

}  // namespace henge
