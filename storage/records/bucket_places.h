// The partitions in which a store may have records of one bucket. With it, the scan of a small bucket passes over the
// others without reading them.
//
// A pure value; the engine keeps one for each bucket, and stores it with the batch that changes it
// (docs/internals/FORMAT.md, "Places of a bucket"). It may name too many partitions, never too few.
#pragma once

#include <bitset>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/limits.h"

namespace henge {

class BucketPlaces {
 public:
  // A bucket in more partitions counts as lying in all. Its note then never changes again.
  static constexpr size_t kPlacesMax = kPartitionCount / 4;

  // The bucket has a record there.
  void Add(PartitionId partition);
  // Add() was called for each of its records in the partitions before `end`.
  void KnowUntil(int end);
  int known_until() const { return known_until_; }

  // The first partition from `from` on that may have a record; kPartitionCount if there is none.
  int Next(int from) const;

  // Whether it has changed since the last call.
  bool TakeChange();
  std::string Encode() const;
  // None if `bytes` has another form.
  static std::optional<BucketPlaces> Decode(std::string_view bytes);

 private:
  bool everywhere() const { return count_ > kPlacesMax; }

  std::bitset<kPartitionCount> places_;
  size_t count_ = 0;  // of places_
  int known_until_ = 0;
  bool changed_ = false;
};

}  // namespace henge
