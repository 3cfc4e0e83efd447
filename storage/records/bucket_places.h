// The places of a bucket: the partitions in which a store may have its records. They let the scan of a small bucket
// skip all other partitions.
//
// A plain value. The engine keeps one for each bucket, and stores it in the same write batch as the record that changes
// it (docs/internals/FORMAT.md, "Places of a bucket"). It may list partitions without a record of the bucket, but never
// omits a partition that has one.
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
  // A bucket with records in more partitions than this counts as being in all partitions. Its stored list then needs no
  // further updates.
  static constexpr size_t kPlacesMax = kPartitionCount / 4;

  // Notes that the bucket has a record in `partition`.
  void Add(PartitionId partition);
  // Notes that Add() has been called for all the bucket's records in the partitions before `end`.
  void KnowUntil(int end);
  int known_until() const { return known_until_; }

  // Returns the first partition at or after `from` that may have a record, or kPartitionCount if there is none.
  int Next(int from) const;

  // Returns whether this object has changed since the last call, and so must be stored again.
  bool TakeChange();
  std::string Encode() const;
  // Returns nullopt if `bytes` is malformed.
  static std::optional<BucketPlaces> Decode(std::string_view bytes);

 private:
  bool everywhere() const { return count_ > kPlacesMax; }

  std::bitset<kPartitionCount> places_;
  size_t count_ = 0;  // The number of partitions in places_. It stops growing at kPlacesMax + 1.
  int known_until_ = 0;
  bool changed_ = false;
};

}  // namespace henge
