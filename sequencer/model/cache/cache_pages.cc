#include "sequencer/model/cache/cache_pages.h"

#include <algorithm>
#include <bit>

namespace henge {

// Follows jemalloc's documented behaviour: four size classes for each doubling of the size, and one extra memory page
// for a large allocation.
size_t AllocatedBytes(size_t bytes) {
  constexpr size_t kSystemPageBytes = 4096;
  const size_t step = std::max<size_t>(std::bit_floor(bytes - 1) / 4, 16);
  const size_t rounded = (bytes + step - 1) / step * step;
  return rounded + (rounded >= 4 * kSystemPageBytes ? kSystemPageBytes : 0);
}

size_t CachePages::Page::memory() const { return kPageBytes + AllocatedBytes(members.size() + 1); }

void CachePages::Apply(const CachePatch& patch, uint64_t ballot) {
  count_ = patch.count;
  for (auto at = pages_.lower_bound(count_); at != pages_.end(); at = pages_.erase(at)) memory_ -= at->second.memory();
  for (const CachePage& changed : patch.pages) {
    const auto [at, is_new] = pages_.try_emplace(changed.number);
    Page& page = at->second;
    if (!is_new) memory_ -= page.memory();
    // A plain assignment would keep the capacity of a larger earlier page.
    std::string(changed.members).swap(page.members);
    page.ballot = ballot;
    memory_ += page.memory();
  }
}

CachePatch CachePages::Read(uint64_t since, uint32_t* next, size_t bytes_max) const {
  CachePatch patch{.count = count_};
  auto at = pages_.lower_bound(*next);
  for (size_t bytes = 0; at != pages_.end() && bytes <= bytes_max; ++at) {
    if (at->second.ballot <= since) continue;
    patch.pages.push_back({at->first, at->second.members});
    bytes += at->second.memory();
  }
  *next = at == pages_.end() ? count_ : at->first;
  return patch;
}

}  // namespace henge
