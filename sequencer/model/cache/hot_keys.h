// Finds the keys that clients use most, in bounded memory: the Space-Saving algorithm, over windows of time.
//
// A plain value without I/O, used only on one shard's loop.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"

namespace henge {

struct HotKey {
  std::string bucket;
  std::string key;
  double per_second = 0;  // A lower bound of the key's uses per second.
};

// The number of hot keys in a report.
inline constexpr size_t kHotKeysShown = 16;

// Adds up the rates of equal keys, and keeps the `most` hottest, hottest first.
void KeepHottest(size_t most, std::vector<HotKey>* keys);

class HotKeys {
 public:
  // A key that gets more than one in kCounters of all uses is never missed.
  static constexpr size_t kCounters = 64;
  static constexpr Duration kWindow = std::chrono::seconds(2);

  void Note(std::string_view bucket, std::string_view key, MonotonicTime now);
  // Returns the hot keys of the last complete window.
  const std::vector<HotKey>& Read(MonotonicTime now);

 private:
  std::array<uint64_t, kCounters> hashes_ = {};
  // The uses per counter. A count includes the uses of the keys that had the counter before its present key.
  std::array<uint32_t, kCounters> counts_ = {};
  std::array<uint32_t, kCounters> own_counts_ = {};
  std::array<HotKey, kCounters> names_;
  MonotonicTime ends_;
  std::vector<HotKey> last_;
};

}  // namespace henge
