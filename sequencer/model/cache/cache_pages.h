// The pages that a holder has of one large collection in a cache (T64). It may lack some, but none is outdated.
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
  // The memory of a page beside its members: its place in a node that is two thirds full.
  static constexpr size_t kPageBytes = 72;

  uint32_t count() const { return count_; }
  bool complete() const { return pages_.size() == count_; }
  size_t memory() const { return memory_; }

  // These are the pages of the patch's base, or there are none.
  void Apply(const CachePatch& patch, uint64_t ballot);
  // The pages from `next` on that were stored after the ballot `since`, up to the one that passes `bytes_max`. Moves
  // `next` behind them, which is count() at the end.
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

// The memory that the allocator takes for so many bytes.
size_t AllocatedBytes(size_t bytes);

}  // namespace henge
