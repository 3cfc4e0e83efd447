#include "sequencer/model/cache/cache_entry.h"

#include <algorithm>
#include <bit>
#include <new>

#include "core/base/limits.h"

namespace henge {
namespace {

static_assert(kKeyBytesMax <= UINT16_MAX);

// A number and a pointer, in a node that is two thirds full.
constexpr size_t kCacheIndexBytes = 26;
// A new key outlasts those that nobody has used for minutes.
constexpr uint8_t kFirstFrequency = 5;
constexpr uint64_t kFrequencyFactor = 10;
constexpr CacheTick kFrequencyDecayTicks = 60 * kCacheTicksPerSecond;

}  // namespace

CacheEntry::Ptr CacheEntry::Make(const CacheChange& change, uint64_t new_ballot, CacheTick now) {
  Ptr entry(new (::operator new(sizeof(CacheEntry) + change.key.size() + change.item.size())) CacheEntry());
  entry->ballot = new_ballot;
  entry->expires_at_ms = change.expires_at_ms;
  entry->key_bytes_ = static_cast<uint16_t>(change.key.size());
  entry->item_bytes_ = static_cast<uint32_t>(change.item.size());
  entry->Touch(now, std::max(change.frequency, kFirstFrequency));
  std::ranges::copy(change.item, std::ranges::copy(change.key, reinterpret_cast<char*>(entry.get() + 1)).out);
  return entry;
}

// jemalloc documents four size classes for each doubling, and a further page for a large allocation.
size_t CacheEntry::MemoryFor(size_t bytes) {
  constexpr size_t kPageBytes = 4096;
  bytes += sizeof(CacheEntry);
  const size_t step = std::max<size_t>(std::bit_floor(bytes - 1) / 4, 16);
  const size_t rounded = (bytes + step - 1) / step * step;
  return rounded + (rounded >= 4 * kPageBytes ? kPageBytes : 0) + kCacheIndexBytes;
}

uint8_t CacheEntry::FrequencyAt(CacheTick now) const {
  return frequency_ - std::min<CacheTick>(frequency_, (now - used) / kFrequencyDecayTicks);
}

bool CacheEntry::Use(CacheTick now, uint64_t random) {
  frequency_ = FrequencyAt(now);
  used = now;
  const uint64_t odds = (std::max(frequency_, kFirstFrequency) - kFirstFrequency) * kFrequencyFactor + 1;
  const bool grows = frequency_ < UINT8_MAX && random % odds == 0;
  if (grows) ++frequency_;
  return grows;
}

void CacheEntry::Touch(CacheTick now, uint8_t at_least) {
  frequency_ = std::max(FrequencyAt(now), at_least);
  used = shared = now;
}

}  // namespace henge
