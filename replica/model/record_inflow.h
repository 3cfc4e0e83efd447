// Measures how fast new records come into a store, from the key counts of its buckets. Pure; a value of its one owner.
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
  // Whether enough time has passed since the last counts.
  bool WantsCounts(MonotonicTime now) const { return !counted_at_.has_value() || now - *counted_at_ >= kPeriod; }

  // A bucket that shrinks takes nothing from the growth of the others.
  void NoteCounts(std::map<BucketId, uint64_t> records, MonotonicTime now) {
    if (counted_at_.has_value() && now > *counted_at_) {
      uint64_t growth = 0;
      for (const auto& [bucket, count] : records) growth += count - std::min(count, records_[bucket]);
      per_second_ = static_cast<double>(growth) / std::chrono::duration<double>(now - *counted_at_).count();
    }
    records_ = std::move(records);
    counted_at_ = now;
  }

  // Returns the new records of a second, between the last two counts.
  double per_second() const { return per_second_; }

 private:
  static constexpr Duration kPeriod = std::chrono::seconds(2);

  std::map<BucketId, uint64_t> records_;
  std::optional<MonotonicTime> counted_at_;
  double per_second_ = 0;
};

}  // namespace henge
