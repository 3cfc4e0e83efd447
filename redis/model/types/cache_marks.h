// The metadata that a cache's key has beside its value and its expiry. Plain values.
#pragma once

#include <cstdint>

namespace henge {

struct CacheMarks {
  uint64_t cas = 0;              // The compare-and-swap token. It grows with each new value of the key.
  int64_t claimed_until_ms = 0;  // Until this Unix time, one client has the right to compute the next value.
  uint32_t flags = 0;            // The opaque flags that a Memcached client stored with the value.
  bool stale = false;            // The value was invalidated, and is kept for clients that prefer it to waiting.
  bool placeholder = false;      // The key has no value yet.
  // True if the key was read before a write that Memcached would do in place. Memcached still reports such a key as
  // read. The CacheHistory can't keep that fact, because every write resets it.
  bool was_read = false;

  bool operator==(const CacheMarks&) const = default;
  // Returns whether the key is hidden from all commands except META.GET.
  bool hidden() const { return stale || placeholder; }
};

// What a key's sequencer knows about the reads of the key.
struct CacheHistory {
  bool was_read = false;
  int64_t idle_s = 0;
};

}  // namespace henge
