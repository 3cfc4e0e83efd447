#include "core/model/ring/scan_position.h"

#include <cstdint>

#include "core/model/ring/slot.h"

namespace henge {

std::string ScanPositionOf(BucketId bucket, std::string_view key) {
  const uint64_t head =
      uint64_t{PartitionOf(key).value()} << 40 | uint64_t{SegmentOf(bucket, key)} << 32 | bucket.value();
  std::string position;
  for (int shift = 48; shift >= 0; shift -= 8) position += static_cast<char>(head >> shift);
  return position.append(key);
}

}  // namespace henge
