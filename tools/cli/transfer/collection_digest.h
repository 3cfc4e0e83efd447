// A hash of a collection that doesn't depend on how it is divided into parts, so that verify holds none of them. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>

#include "tools/cli/formats/collection_part.h"

namespace henge::cli {

class CollectionDigest {
 public:
  void Add(const CollectionPart& part);
  // Times of delivery don't count, nor do the state and the consumers of a stream if `wanted` leaves them out.
  // Fields that have expired by `now_ms` don't count either.
  bool Matches(const CollectionDigest& wanted, int64_t now_ms) const;
  uint64_t bytes() const { return bytes_; }

 private:
  std::array<uint64_t, kSectionCount> sums_ = {};
  std::map<int64_t, uint64_t> expiring_;  // the sums of the fields that expire, by their times
  uint64_t items_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace henge::cli
