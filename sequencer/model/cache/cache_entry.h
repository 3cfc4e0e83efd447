// One key of a cache in memory, with its item (the encoded value and metadata), in a single allocation. A large
// collection keeps its members in separate pages. The entry is owned by its CacheTable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "sequencer/model/cache/cache_message.h"
#include "sequencer/model/cache/cache_pages.h"

namespace henge {

// Monotonic time in hundredths of a second. It wraps after 497 days, so only differences are meaningful.
using CacheTick = uint32_t;
inline constexpr CacheTick kCacheTicksPerSecond = 100;

class CacheEntry {
 public:
  struct Deleter {
    void operator()(CacheEntry* entry) const;
  };
  using Ptr = std::unique_ptr<CacheEntry, Deleter>;

  // Allocates an entry for `change`. If the change carries only some pages of a collection, `base` holds the earlier
  // copy's pages, which supply the rest. Otherwise `base` is null.
  static Ptr Make(const CacheChange& change, uint64_t new_ballot, CacheTick now,
                  std::unique_ptr<CachePages> base = nullptr);
  // Returns the memory of an entry whose key and item have `bytes`: the allocator's size class plus the index's
  // overhead.
  static size_t MemoryFor(size_t bytes);

  CacheEntry(const CacheEntry&) = delete;
  CacheEntry& operator=(const CacheEntry&) = delete;

  std::string_view key() const { return {tail(), key_bytes_}; }
  std::string_view item() const { return {tail() + key_bytes_, item_bytes_}; }
  size_t memory() const;
  // Returns the collection's pages, or null if the item holds the whole value.
  const CachePages* pages() const {
    return has_pages_ != 0 ? reinterpret_cast<const PagesPtr*>(this + 1)->get() : nullptr;
  }
  // Moves the pages out, for the entry that replaces this one.
  std::unique_ptr<CachePages> TakePages();

  // Returns the LFU counter. As in Redis, it grows logarithmically, and falls by one for each minute without a use.
  uint8_t FrequencyAt(CacheTick now) const;
  // Counts a use. Returns whether the frequency has grown.
  bool Use(CacheTick now, uint64_t random);
  // Records a use that the sequencer has reported, and raises the frequency to `at_least`.
  void Touch(CacheTick now, uint8_t at_least);

  uint64_t ballot = 0;
  int64_t expires_at_ms = 0;  // 0 = never
  CacheTick used = 0;
  CacheTick shared = 0;  // The time of the last use that the sequencer reported to all holders of the key.
  bool was_read = false;

 private:
  // Only an entry with pages has this pointer, which lies just before the key.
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
