// The data that a key of a cache has beside its value and its expiry. Plain values.
#pragma once

#include <cstdint>

namespace henge {

struct CacheMarks {
  uint64_t cas = 0;              // grows with each new value of the key
  int64_t claimed_until_ms = 0;  // Unix time; until then, one client computes the next value
  uint32_t flags = 0;            // of a Memcached client
  bool stale = false;            // it was invalidated, and is kept for those who would rather not wait
  bool placeholder = false;      // it has no value yet
  bool was_read = false;         // before a write that Memcached does in place; any write ends the CacheHistory

  bool operator==(const CacheMarks&) const = default;
  // Only META.GET shows such a key.
  bool hidden() const { return stale || placeholder; }
};

// The reads of a key, as its sequencer has seen them.
struct CacheHistory {
  bool was_read = false;
  int64_t idle_s = 0;
};

}  // namespace henge
