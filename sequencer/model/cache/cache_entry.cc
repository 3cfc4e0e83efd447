#include "sequencer/model/cache/cache_entry.h"

#include <algorithm>
#include <new>
#include <utility>

#include "core/base/limits.h"

namespace henge {
namespace {

static_assert(kKeyBytesMax <= UINT16_MAX);

// The index's overhead per entry: a number and a pointer, in a B-tree node that is two thirds full.
constexpr size_t kCacheIndexBytes = 26;
// A new key starts at this frequency, so that it outlasts keys that have been unused for minutes.
constexpr uint8_t kFirstFrequency = 5;
constexpr uint64_t kFrequencyFactor = 10;
constexpr CacheTick kFrequencyDecayTicks = 60 * kCacheTicksPerSecond;

}  // namespace

void CacheEntry::Deleter::operator()(CacheEntry* entry) const {
  entry->TakePages().reset();
  ::operator delete(entry);
}

CacheEntry::Ptr CacheEntry::Make(const CacheChange& change, uint64_t new_ballot, CacheTick now,
                                 std::unique_ptr<CachePages> base) {
  const size_t head_bytes = sizeof(CacheEntry) + (change.patch.count > 0 ? sizeof(PagesPtr) : 0);
  Ptr entry(new (::operator new(head_bytes + change.key.size() + change.item.size())) CacheEntry());
  if (change.patch.count > 0) {
    if (base == nullptr) base = std::make_unique<CachePages>();
    base->Apply(change.patch, new_ballot);
    new (entry.get() + 1) PagesPtr(std::move(base));
    entry->has_pages_ = 1;
  }
  entry->ballot = new_ballot;
  entry->expires_at_ms = change.expires_at_ms;
  entry->key_bytes_ = static_cast<uint16_t>(change.key.size());
  entry->item_bytes_ = static_cast<uint32_t>(change.item.size());
  entry->Touch(now, std::max(change.frequency, kFirstFrequency));
  std::ranges::copy(change.item, std::ranges::copy(change.key, reinterpret_cast<char*>(entry.get()) + head_bytes).out);
  return entry;
}

size_t CacheEntry::MemoryFor(size_t bytes) { return AllocatedBytes(sizeof(CacheEntry) + bytes) + kCacheIndexBytes; }

size_t CacheEntry::memory() const {
  return MemoryFor(pointer_bytes() + key_bytes_ + item_bytes_) + (pages() == nullptr ? 0 : pages()->memory());
}

std::unique_ptr<CachePages> CacheEntry::TakePages() {
  if (has_pages_ == 0) return nullptr;
  return std::move(*reinterpret_cast<PagesPtr*>(this + 1));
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
