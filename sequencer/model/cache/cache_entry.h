// An entry: one key of a cache in memory, with its item, in one allocation. A large collection also has pages.
// Owned by its CacheTable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "sequencer/model/cache/cache_message.h"
#include "sequencer/model/cache/cache_pages.h"

namespace henge {

// Monotonic time. It wraps after 497 days; only differences count.
using CacheTick = uint32_t;
inline constexpr CacheTick kCacheTicksPerSecond = 100;

class CacheEntry {
 public:
  struct Deleter {
    void operator()(CacheEntry* entry) const;
  };
  using Ptr = std::unique_ptr<CacheEntry, Deleter>;

  // `base` has the pages of the copy that the change's patch builds on, or is null.
  static Ptr Make(const CacheChange& change, uint64_t new_ballot, CacheTick now,
                  std::unique_ptr<CachePages> base = nullptr);
  // The memory of an entry with so many bytes of key and item: the allocator's size class, and its place in the index.
  static size_t MemoryFor(size_t bytes);

  CacheEntry(const CacheEntry&) = delete;
  CacheEntry& operator=(const CacheEntry&) = delete;

  std::string_view key() const { return {tail(), key_bytes_}; }
  std::string_view item() const { return {tail() + key_bytes_, item_bytes_}; }
  size_t memory() const;
  // Null if the item is whole.
  const CachePages* pages() const {
    return has_pages_ != 0 ? reinterpret_cast<const PagesPtr*>(this + 1)->get() : nullptr;
  }
  // For the entry that replaces this one.
  std::unique_ptr<CachePages> TakePages();

  // As in Redis: a counter that grows ever more slowly, and falls by one for each minute without a use.
  uint8_t FrequencyAt(CacheTick now) const;
  // Returns whether the frequency has grown.
  bool Use(CacheTick now, uint64_t random);
  // The sequencer has told of a use.
  void Touch(CacheTick now, uint8_t at_least);

  uint64_t ballot = 0;
  int64_t expires_at_ms = 0;  // 0 = never
  CacheTick used = 0;
  CacheTick shared = 0;  // the last use that all holders were told of
  bool was_read = false;

 private:
  // It lies before the key, and only in the entries that need it.
  using PagesPtr = std::unique_ptr<CachePages>;

  CacheEntry() = default;
  size_t pointer_bytes() const { return has_pages_ != 0 ? sizeof(PagesPtr) : 0; }
  const char* tail() const { return reinterpret_cast<const char*>(this + 1) + pointer_bytes(); }

  uint8_t frequency_ = 0;
  uint16_t key_bytes_ = 0;
  uint32_t item_bytes_ : 31 = 0;
  uint32_t has_pages_ : 1 = 0;
};

}  // namespace henge
