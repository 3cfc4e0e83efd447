// Measures how fast new records enter a store, from the key counts of its buckets. A pure value with a single owner.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace henge {

class RecordInflow {
 public:
  // Returns whether it is time for the next call of NoteCounts().
  bool WantsCounts(MonotonicTime now) const { return !counted_at_.has_value() || now - *counted_at_ >= kPeriod; }

  // Updates the rate from each bucket's record count. A bucket that shrinks does not offset the growth of the others.
  void NoteCounts(std::map<BucketId, uint64_t> records, MonotonicTime now) {
    if (counted_at_.has_value() && now > *counted_at_) {
      uint64_t growth = 0;
      for (const auto& [bucket, count] : records) growth += count - std::min(count, records_[bucket]);
      per_second_ = static_cast<double>(growth) / std::chrono::duration<double>(now - *counted_at_).count();
    }
    records_ = std::move(records);
    counted_at_ = now;
  }

  // Returns the new records per second between the last two counts.
  double per_second() const { return per_second_; }

 private:
  static constexpr Duration kPeriod = std::chrono::seconds(2);

  std::map<BucketId, uint64_t> records_;
  std::optional<MonotonicTime> counted_at_;
  double per_second_ = 0;
};

}  // namespace henge
