#include "sequencer/model/cache/cache_table.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

// An entry's number consists of 14 bits of partition, 8 bits of segment, and 42 bits of the key's hash.
constexpr int kCacheSegmentShift = 42;
constexpr int kCachePartitionShift = 50;
constexpr size_t kEvictionSample = 12;
// These two bound the entries that one call of Tidy() visits.
constexpr int kCacheTidySteps = 512;
constexpr int kCacheFlushSteps = 16'384;
// Several sequencers may each have accepted a write for the same last free bytes of a node. A node that can't evict may
// therefore exceed the cache's memory limit by this much, or by an eighth of the limit if that is more.
constexpr size_t kCacheSlackBytes = size_t{4} << 20;
// The sequencer reports a key's use to the other holders about this many times within the idle time after which keys
// are evicted. That keeps the holders' LRU order close to the sequencer's.
constexpr CacheTick kTouchesOfLife = 8;
constexpr CacheTick kTouchPauseMax = 30 * kCacheTicksPerSecond;
// The maximum number of bytes of a large collection that are loaded or copied in one step. Such a step holds up the
// event loop for a few milliseconds. A small cache uses smaller steps, at most 1/kStepsOfCacheMin of its memory limit.
constexpr size_t kCacheStepBytesMax = size_t{128} << 10;
constexpr size_t kStepsOfCacheMin = 16;

PartitionId PartitionOfEntry(uint64_t number) {
  return PartitionId(static_cast<uint16_t>(number >> kCachePartitionShift));
}

bool IsExpiredEntry(const CacheEntry& entry, CacheTime now) {
  return entry.expires_at_ms != 0 && entry.expires_at_ms <= now.wall_ms;
}

// Returns whether `change` can replace `old` in place, without any change to the trees or the counts.
bool TakesPlaceOf(const CacheChange& change, uint64_t ballot, const CacheEntry& old) {
  return change.patch.count == 0 && old.pages() == nullptr &&
         CacheEntry::MemoryFor(change.key.size() + change.item.size()) == old.memory() &&
         (change.expires_at_ms == 0) == (old.expires_at_ms == 0) && TermOf(ballot) == TermOf(old.ballot);
}

}  // namespace

uint64_t CacheTable::NumberOf(PartitionId partition, std::string_view key) const {
  return uint64_t{partition.value()} << kCachePartitionShift | uint64_t{SegmentOf(bucket_, key)} << kCacheSegmentShift |
         Hash64(key) >> (64 - kCacheSegmentShift);
}

CacheTable::Place CacheTable::Locate(uint64_t number, std::string_view key) {
  for (Tree& tree : trees_) {
    for (auto at = tree.entries.lower_bound(number); at != tree.entries.end() && at->first == number; ++at) {
      if (at->second->key() == key) return {&tree, at};
    }
  }
  return {};
}

bool CacheTable::IsVoid(const Entries::value_type& entry) const {
  const auto flush = flushes_.find(PartitionOfEntry(entry.first));
  return flush != flushes_.end() && entry.second->ballot < flush->second.ballot;
}

CacheEntry* CacheTable::Find(PartitionId partition, std::string_view key) {
  const Place place = Locate(NumberOf(partition, key), key);
  if (place.tree == nullptr || IsVoid(*place.at)) return nullptr;
  CacheEntry* const entry = place.at->second.get();
  return entry->pages() == nullptr || entry->pages()->complete() ? entry : nullptr;
}

size_t CacheTable::step_bytes() const {
  return std::min<size_t>(kCacheStepBytesMax, settings_.bytes_max / kStepsOfCacheMin);
}

bool CacheTable::HasOlderThan(PartitionId partition, Term term) const {
  const auto known = partitions_.find(partition);
  if (known == partitions_.end()) return false;
  return (TermOf(known->second.top) < term ? known->second.entries : known->second.older) > 0;
}

bool CacheTable::Use(CacheEntry& entry, CacheTick now) {
  const bool grown = entry.Use(now, Hash64("use", ++draws_));
  CacheTick pause = std::min(std::min(victim_age_, now - born_) / kTouchesOfLife, kTouchPauseMax);
  // While the cache is less than an eighth full, the order of uses matters little for eviction, so reports are rare.
  if (usage_->bytes() < settings_.bytes_max / kTouchesOfLife) pause = kTouchPauseMax;
  const bool tells = now - entry.shared > pause || (grown && settings_.eviction == EvictionPolicy::kAllKeysLfu);
  if (tells) entry.shared = now;
  return tells;
}

bool CacheTable::MayEvict(bool expires) const {
  const EvictionPolicy policy = settings_.eviction;
  return policy == EvictionPolicy::kAllKeysLru || policy == EvictionPolicy::kAllKeysLfu ||
         (expires && policy != EvictionPolicy::kNoEviction);
}

bool CacheTable::HasCapacityFor(size_t bytes) const {
  if (!MayEvict(/*expires=*/false)) bytes += usage_->lasting + usage_->reserved;
  if (!MayEvict(/*expires=*/true)) bytes += usage_->expiring;
  return bytes <= settings_.bytes_max;
}

void CacheTable::Take(PartitionId partition, uint64_t ballot, const CacheWrites& writes, bool may_store,
                      CacheTime now) {
  Partition& known = partitions_[partition];
  const bool is_newest = ballot > known.top;
  // A term's first batch counts as a possibly missed write (a gap), because it doesn't name the last batch of the
  // previous term.
  const bool follows = !writes.previous.has_value() || (known.top != 0 && writes.previous == known.top);
  if (ballot != known.top && !(may_store && is_newest && follows)) ++known.gaps;
  known.taken_at = now.tick;
  if (TermOf(ballot) > TermOf(known.top)) known.older = known.entries;
  known.top = std::max(known.top, ballot);
  if (writes.flushes) {
    known.in_use = known.in_use && !is_newest;
    BeginFlush(partition, ballot);
    FreeFlushed();
  }
  for (const CacheChange& change : writes.changes) {
    const uint64_t number = NumberOf(partition, change.key);
    const Place old = Locate(number, change.key);
    if (old.tree != nullptr && old.at->second->ballot >= ballot) continue;
    known.in_use = known.in_use || !change.item.empty();
    if (may_store && is_newest && !change.item.empty()) {
      Store(number, old, change, ballot, now);
    } else if (old.tree != nullptr) {
      Erase(old);
    }
  }
}

void CacheTable::Store(uint64_t number, Place old, const CacheChange& change, uint64_t ballot, CacheTime now) {
  if (old.tree == nullptr) return Put(number, CacheEntry::Make(change, ballot, now.tick), 0, now);
  CacheEntry::Ptr& held = old.at->second;
  const uint8_t frequency = held->FrequencyAt(now.tick);
  if (TakesPlaceOf(change, ballot, *held)) {
    held = CacheEntry::Make(change, ballot, now.tick);
    return held->Touch(now.tick, frequency);
  }
  // Reuse the old entry's pages only if that entry is the copy that the patch builds on (`patch.base`). Any page of
  // another copy may be outdated (T64).
  const bool is_base = held->ballot == change.patch.base && !IsVoid(*old.at);
  const size_t before = bytes_;
  std::unique_ptr<CachePages> pages;
  Erase(old, is_base ? &pages : nullptr);
  CacheEntry::Ptr entry = CacheEntry::Make(change, ballot, now.tick, std::move(pages));
  entry->Touch(now.tick, frequency);
  Put(number, std::move(entry), before - bytes_, now);
}

// Inserts `entry`, and evicts at most as many bytes as the entry adds. If the cache stays above its memory limit
// because the limit was lowered, Tidy() frees the rest.
void CacheTable::Put(uint64_t number, CacheEntry::Ptr entry, size_t freed, CacheTime now) {
  const size_t size = entry->memory();
  const size_t before = bytes_ + freed;
  Partition& known = partitions_.at(PartitionOfEntry(number));
  const auto grows = [&] { return known.is_listed && bytes_ + size > before; };
  bool fits = !grows() || size <= settings_.bytes_max;
  while (fits && grows() && MustEvict(size) && EvictOne(now)) {
  }
  const size_t slack = std::max<size_t>(kCacheSlackBytes, settings_.bytes_max / 8);
  if (grows() && usage_->bytes() + size > settings_.bytes_max + slack) fits = false;
  if (!fits) return on_loss_(Loss::kEvicted, PartitionOfEntry(number), entry->key());
  const bool expires = entry->expires_at_ms != 0;
  Count(known, expires, 1, size);
  known.bytes[expires ? 1 : 0] += size;
  ++known.entries;
  trees_[expires ? 1 : 0].entries.emplace(number, std::move(entry));
}

CacheTable::Entries::iterator CacheTable::Erase(Place place, std::unique_ptr<CachePages>* pages) {
  HENGE_CHECK(place.tree != nullptr);
  CacheEntry& entry = *place.at->second;
  Partition& known = partitions_.at(PartitionOfEntry(place.at->first));
  HENGE_CHECK(known.entries > 0);
  --known.entries;
  if (TermOf(entry.ballot) < TermOf(known.top)) --known.older;
  Count(known, entry.expires_at_ms != 0, -size_t{1}, -entry.memory());
  known.bytes[entry.expires_at_ms != 0 ? 1 : 0] -= entry.memory();
  if (pages != nullptr) *pages = entry.TakePages();
  if (entry.pages() != nullptr) on_loss_(Loss::kPagesFreed, PartitionOfEntry(place.at->first), entry.key());
  return place.tree->entries.erase(place.at);
}

void CacheTable::Count(const Partition& partition, bool expiring, size_t entries, size_t bytes) {
  if (partition.is_listed) {
    bytes_ += bytes;
    (expiring ? usage_->expiring : usage_->lasting) += bytes;
  } else {
    unlisted_size_ += entries;
  }
}

void CacheTable::SetListed(PartitionId partition, bool is_listed) {
  Partition& known = partitions_[partition];
  if (known.is_listed == is_listed) return;
  Count(known, /*expiring=*/false, -size_t{known.entries}, -known.bytes[0]);
  Count(known, /*expiring=*/true, 0, -known.bytes[1]);
  known.is_listed = is_listed;
  Count(known, /*expiring=*/false, known.entries, known.bytes[0]);
  Count(known, /*expiring=*/true, 0, known.bytes[1]);
}

void CacheTable::FollowTablets(const TabletMap& tablets) {
  for (const Tablet& tablet : tablets.former()) {
    SetListed(tablet.partition, false);
    Empty(tablet.partition);
  }
  for (const Tablet& tablet : tablets.listed()) SetListed(tablet.partition, true);
  if (tablets.split() == nullptr) return;
  for (const Tablet& half : tablets.split()->Halves()) SetListed(half.partition, false);
}

bool CacheTable::TakeCopies(PartitionId target, CacheWrites writes, CacheTime now) {
  const uint64_t ballot = partitions_[target].top + 1;
  if (TermOf(ballot) != Term()) return false;
  for (CacheChange& change : writes.changes) {
    if (change.patch.base == 0) continue;
    const Place old = Locate(NumberOf(target, change.key), change.key);
    if (old.tree != nullptr) change.patch.base = old.at->second->ballot;
  }
  Take(target, ballot, writes, /*may_store=*/true, now);
  return true;
}

void CacheTable::Empty(PartitionId partition) {
  const auto known = partitions_.find(partition);
  if (known != partitions_.end() && known->second.entries > 0) BeginFlush(partition, known->second.top + 1);
}

void CacheTable::BeginFlush(PartitionId partition, uint64_t ballot) {
  Flush& flush = flushes_[partition];
  flush.ballot = std::max(flush.ballot, ballot);
  flush.next.fill(uint64_t{partition.value()} << kCachePartitionShift);
}

void CacheTable::FreeFlushed() {
  for (int steps = 0; !flushes_.empty(); flushes_.erase(flushes_.begin())) {
    auto& [partition, flush] = *flushes_.begin();
    for (size_t i = 0; i < trees_.size(); ++i) {
      Entries& entries = trees_[i].entries;
      for (auto at = entries.lower_bound(flush.next[i]);
           at != entries.end() && PartitionOfEntry(at->first) == partition;) {
        flush.next[i] = at->first;
        if (++steps > kCacheFlushSteps) return;
        at = at->second->ballot < flush.ballot ? Erase({&trees_[i], at}) : std::next(at);
      }
    }
  }
}

// Frees the expired entries of one sample. Returns true if more than a tenth of the sample had expired; as in Redis,
// another sample should then follow at once.
bool CacheTable::FreeExpired(CacheTime now) {
  Entries& entries = trees_[1].entries;
  auto at = entries.lower_bound(expiry_hand_);
  int expired = 0;
  for (size_t left = std::min<size_t>(entries.size(), kCacheTidySteps); left > 0; --left) {
    if (at == entries.end()) at = entries.begin();
    expiry_hand_ = at->first + 1;
    if (!IsExpiredEntry(*at->second, now)) {
      ++at;
      continue;
    }
    on_loss_(Loss::kExpired, PartitionOfEntry(at->first), at->second->key());
    at = Erase({&trees_[1], at});
    ++expired;
  }
  return expired > kCacheTidySteps / 10;
}

bool CacheTable::Tidy(CacheTime now) {
  FreeFlushed();
  if (FreeExpired(now) || !flushes_.empty()) return true;
  int steps = 0;
  while (steps < kCacheTidySteps && MustEvict(0) && EvictOne(now)) ++steps;
  return steps == kCacheTidySteps;
}

// A shard that uses less than its equal share of the node's memory limit leaves eviction to the other shards. It evicts
// all the same if the policy only evicts expiring keys, because the other shards may have none of those.
bool CacheTable::MustEvict(size_t more) const {
  return usage_->bytes() + more > settings_.bytes_max &&
         (bytes_ + more > settings_.bytes_max / shards_ || !MayEvict(/*expires=*/false));
}

uint64_t CacheTable::RankOf(const Entries::value_type& entry, CacheTime now) const {
  const CacheEntry& of = *entry.second;
  if (IsExpiredEntry(of, now) || IsVoid(entry)) return UINT64_MAX;
  if (settings_.eviction == EvictionPolicy::kVolatileTtl) return static_cast<uint64_t>(INT64_MAX - of.expires_at_ms);
  const uint64_t rarity = settings_.eviction == EvictionPolicy::kAllKeysLfu ? UINT8_MAX - of.FrequencyAt(now.tick) : 0;
  return rarity << 32 | (now.tick - of.used);
}

bool CacheTable::EvictOne(CacheTime now) {
  Place victim;
  uint64_t greatest = 0;
  for (Tree& tree : trees_) {
    if (!MayEvict(/*expires=*/&tree == &trees_[1])) continue;
    auto at = tree.entries.lower_bound(tree.hand);
    for (size_t left = std::min(tree.entries.size(), kEvictionSample); left > 0; --left, ++at) {
      if (at == tree.entries.end()) at = tree.entries.begin();
      if (const PartitionId partition = PartitionOfEntry(at->first);
          unlisted_size_ > 0 && !partitions_.at(partition).is_listed) {
        at = std::prev(tree.entries.upper_bound((uint64_t{partition.value() + 1U} << kCachePartitionShift) - 1));
        continue;
      }
      tree.hand = at->first + 1;
      const uint64_t rank = RankOf(*at, now);
      if (rank >= greatest) victim = {&tree, at};
      greatest = std::max(greatest, rank);
    }
  }
  if (victim.tree == nullptr) return false;
  const CacheEntry& entry = *victim.at->second;
  if (greatest != UINT64_MAX) victim_age_ = now.tick - entry.used;
  if (!IsVoid(*victim.at)) {
    on_loss_(IsExpiredEntry(entry, now) ? Loss::kExpired : Loss::kEvicted, PartitionOfEntry(victim.at->first),
             entry.key());
  }
  Erase(victim);
  return true;
}

std::vector<CacheProgress> CacheTable::RecentProgress(uint32_t seconds, CacheTick now) const {
  std::vector<CacheProgress> recent;
  // order-free: sorted below
  for (const auto& [partition, known] : partitions_) {
    if (known.top != 0 && (now - known.taken_at) / kCacheTicksPerSecond < seconds)
      recent.push_back({partition, known.top, known.gaps});
  }
  std::ranges::sort(recent, {}, &CacheProgress::partition);
  return recent;
}

ExpiringKeys CacheTable::CountExpiring(CacheTime now) const {
  constexpr uint64_t kSampledKeysMax = 256;
  const Entries& entries = trees_[1].entries;
  ExpiringKeys sample;
  for (auto at = entries.begin(); at != entries.end() && sample.count < kSampledKeysMax; ++at)
    sample.Add({1, static_cast<uint64_t>(std::max<int64_t>(at->second->expires_at_ms - now.wall_ms, 0))});
  return {std::min(entries.size(), listed_size()), sample.average_ttl_ms};
}

CacheContents CacheTable::Answer(const CacheQuestion& question) const {
  CacheContents contents{.count = listed_size()};
  if (question.asks_partitions) {
    // order-free: sorted below
    for (const auto& [partition, known] : partitions_) {
      if (known.in_use) contents.partitions.push_back(partition);
    }
    std::ranges::sort(contents.partitions);
  }
  if (question.keys == 0) return contents;
  for (const Tree& tree : trees_) {
    uint32_t last = question.from;
    auto at = tree.entries.lower_bound(uint64_t{question.from} << kCacheSegmentShift);
    for (uint32_t passed = 0; at != tree.entries.end(); ++at, ++passed) {
      const auto segment = static_cast<uint32_t>(at->first >> kCacheSegmentShift);
      if (std::exchange(last, segment) != segment && passed >= question.keys)
        contents.end = std::min(contents.end, segment);
      if (segment >= contents.end) break;
      const CachePages* const pages = at->second->pages();
      if (!IsVoid(*at) && (pages == nullptr || pages->complete())) contents.keys.emplace_back(at->second->key());
    }
  }
  return contents;
}

}  // namespace henge
