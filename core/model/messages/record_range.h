// A range of keys, as a replica reads it (P56). A plain value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace henge {

// The maximum number of keys in one page of a range.
inline constexpr uint32_t kRangeKeysMax = 10'000;

// The keys of one bucket in [start, end). Keys compare as unsigned bytes.
struct RecordRange {
  BucketId bucket;
  std::string start;
  std::string end;
  bool reverse = false;  // the greatest key comes first
  uint32_t limit = 0;    // the most keys in a page, deleted ones included: 1 to kRangeKeysMax

  bool operator==(const RecordRange&) const = default;
  bool Contains(std::string_view key) const { return start <= key && key < end; }
  // Returns whether `a` comes before `b` in this range's direction.
  bool Before(std::string_view a, std::string_view b) const { return reverse ? b < a : a < b; }
  // Shrinks the range to the keys that follow `key` in its direction.
  void ResumeAfter(std::string_view key) {
    if (reverse) {
      end = key;
    } else {
      start = std::string(key) + '\0';
    }
  }
};

}  // namespace henge
