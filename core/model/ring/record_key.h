// The place of one record: partition, bucket and key. A plain value.
#pragma once

#include <string>
#include <tuple>
#include <utility>

#include "core/base/ids.h"

namespace henge {

// `partition` is always PartitionOf(key).
struct RecordKey {
  PartitionId partition;
  BucketId bucket;
  std::string key;

  auto operator<=>(const RecordKey&) const = default;

  template <class H>
  friend H AbslHashValue(H h, const RecordKey& k) {
    return H::combine(std::move(h), k.bucket, k.key);
  }

  static auto Fields(auto& m) { return std::tie(m.partition, m.bucket, m.key); }
};

}  // namespace henge
