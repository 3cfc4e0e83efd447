// The pages that a holder has of one large collection in a cache (T64). Some may be missing, but none is outdated.
//
// A pure value, owned by its CacheEntry.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/container/btree_map.h"
#include "sequencer/model/cache/cache_message.h"

namespace henge {

class CachePages {
 public:
  // A page's overhead beyond its members: its place in a B-tree node that is two thirds full.
  static constexpr size_t kPageBytes = 72;

  uint32_t count() const { return count_; }
  bool complete() const { return pages_.size() == count_; }
  size_t memory() const { return memory_; }

  // Stores the patch's pages under `ballot`. This object must be empty, or hold the pages of the copy that `patch.base`
  // names.
  void Apply(const CachePatch& patch, uint64_t ballot);
  // Returns the pages from `next` on that were stored after the ballot `since`. Stops after the page that exceeds
  // `bytes_max`. Advances `next` past these pages, to count() at the end.
  CachePatch Read(uint64_t since, uint32_t* next, size_t bytes_max) const;

 private:
  struct Page {
    std::string members;
    uint64_t ballot = 0;

    size_t memory() const;
  };

  absl::btree_map<uint32_t, Page> pages_;
  uint32_t count_ = 0;
  size_t memory_ = sizeof(CachePages);
};

// Returns the memory that the allocator really uses for a request of `bytes`.
size_t AllocatedBytes(size_t bytes);

}  // namespace henge
