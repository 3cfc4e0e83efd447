// A range of keys, as a replica reads it (P56). A plain value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace henge {

// The most keys in one page of a range.
inline constexpr uint32_t kRangeKeysMax = 10'000;

// The keys of one bucket from `start` to before `end`. Keys compare as unsigned bytes.
struct RecordRange {
  BucketId bucket;
  std::string start;
  std::string end;
  bool reverse = false;  // the greatest key comes first
  uint32_t limit = 0;    // the most keys in a page, deleted ones included: 1 to kRangeKeysMax

  bool operator==(const RecordRange&) const = default;
  bool Contains(std::string_view key) const { return start <= key && key < end; }
  // Whether `a` comes before `b` in the order of this range.
  bool Before(std::string_view a, std::string_view b) const { return reverse ? b < a : a < b; }
  // Leaves only the keys that come after `key` in that order.
  void ResumeAfter(std::string_view key) {
    if (reverse) {
      end = key;
    } else {
      start = std::string(key) + '\0';
    }
  }
};

}  // namespace henge
