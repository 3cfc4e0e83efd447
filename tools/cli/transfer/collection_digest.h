// A hash of a collection that doesn't depend on how the collection is divided into parts. `henge verify` can therefore
// compare two collections without keeping either in memory.
#pragma once

#include <array>
#include <cstdint>
#include <map>

#include "tools/cli/formats/collection_part.h"

namespace henge::cli {

class CollectionDigest {
 public:
  void Add(const CollectionPart& part);
  // Returns whether this collection equals `wanted`. Ignores the delivery times of a stream's pending entries, and hash
  // fields that have expired by `now_ms`. Also ignores a stream's metadata and its consumers if `wanted` doesn't list
  // them.
  bool Matches(const CollectionDigest& wanted, int64_t now_ms) const;
  uint64_t bytes() const { return bytes_; }

 private:
  std::array<uint64_t, kSectionCount> sums_ = {};
  // Maps each expiry time to the sum of the hashes of the fields that expire then.
  std::map<int64_t, uint64_t> expiring_;
  uint64_t items_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace henge::cli
