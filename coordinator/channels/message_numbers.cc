#include "coordinator/channels/message_numbers.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

namespace henge {
namespace {

// A node misses numbers whenever it has no subscribers. Beyond this many ranges, the oldest gap counts as filled.
constexpr size_t kRangesOfStreamMax = 32;

}  // namespace

void MessageNumbers::Add(uint64_t stream, uint64_t first, uint64_t last, MonotonicTime now) {
  if (first == 0 || last < first) return;
  if (now >= swept_at_ + kMessageLife) {
    swept_at_ = now;
    absl::erase_if(streams_, [now](const auto& one) { return one.second.added_at + kStreamLife < now; });
  }
  Stream& known = streams_[stream];
  known.added_at = now;
  std::map<uint64_t, uint64_t>& ranges = known.ranges;
  auto range = ranges.upper_bound(first);
  if (range != ranges.begin() && std::prev(range)->second >= first - 1) {
    --range;
  } else {
    range = ranges.emplace_hint(range, first, last);
  }
  range->second = std::max(range->second, last);
  for (auto next = std::next(range); next != ranges.end() && next->first - 1 <= range->second;) {
    range->second = std::max(range->second, next->second);
    next = ranges.erase(next);
  }
  if (ranges.size() <= kRangesOfStreamMax) return;
  const auto second = std::next(ranges.begin());
  ranges.begin()->second = second->second;
  ranges.erase(second);
}

bool MessageNumbers::Has(uint64_t stream, uint64_t number) const {
  const auto known = streams_.find(stream);
  if (known == streams_.end()) return false;
  const auto after = known->second.ranges.upper_bound(number);
  return after != known->second.ranges.begin() && std::prev(after)->second >= number;
}

uint64_t MessageNumbers::Last(uint64_t stream) const {
  const auto known = streams_.find(stream);
  return known == streams_.end() ? 0 : known->second.ranges.rbegin()->second;
}

}  // namespace henge
