// Remembers a set of message numbers for each stream (MessageRun), for as long as such a message may still turn up.
//
// Does no I/O. Its owner uses it on one loop.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>

#include "absl/container/flat_hash_map.h"
#include "core/base/time.h"

namespace henge {

// No member keeps or sends a message that is older than this.
inline constexpr Duration kMessageLife = std::chrono::minutes(2);

// Returns the age of a message as it is sent.
inline uint32_t AgeMs(MonotonicTime born, MonotonicTime now) {
  return static_cast<uint32_t>(std::min(now - born, kMessageLife) / std::chrono::milliseconds(1));
}

class MessageNumbers {
 public:
  // A stream is forgotten after this long without an addition. The margin over kMessageLife allows for the clocks of
  // members that disagree.
  static constexpr Duration kStreamLife = 5 * kMessageLife;

  // Adds the numbers from `first` to `last`, and does nothing if `last` is the smaller one.
  void Add(uint64_t stream, uint64_t first, uint64_t last, MonotonicTime now);
  bool Has(uint64_t stream, uint64_t number) const;
  // Returns the greatest number of the stream, or 0 if it has none.
  uint64_t Last(uint64_t stream) const;

 private:
  struct Stream {
    std::map<uint64_t, uint64_t> ranges;  // The last number of each range, by its first. No two ranges touch.
    MonotonicTime added_at;
  };

  absl::flat_hash_map<uint64_t, Stream> streams_;
  MonotonicTime swept_at_;
};

}  // namespace henge
