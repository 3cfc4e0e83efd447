// The share of a bucket that one scan reads: that of its part, and of the hash tag in its prefix.
//
// A pure value. The parts of a spread bucket are ranges of slots, so a split of its tablets moves no key to another
// part. A together bucket lies in one partition, and its parts are ranges of that partition's segments.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "coordinator/scan/scan_cursor.h"
#include "core/base/limits.h"
#include "core/model/ring/record_key.h"
#include "core/model/ring/tablet_map.h"

namespace henge {

inline constexpr uint32_t kScanPartsMax = 16384;
static_assert(kScanPartsMax == kPartitionCount, "each part has a slot");

class ScanShare {
 public:
  // The whole of a spread bucket.
  ScanShare() = default;
  // INVALID_ARGUMENT if there is no such part.
  static absl::StatusOr<ScanShare> Of(ScanPart part, std::string_view prefix, bool is_together);

  ScanPart part() const { return part_; }
  // In a bucket with a tablet for each slot: the partition behind the last one of the share.
  int end_partition() const { return static_cast<int>(end_); }

  // Moves a cursor that stands before the share to its start, and one behind it to the end of the ring. The cursor
  // names one of `tablets`, or the end.
  ScanCursor Confine(ScanCursor cursor, const TabletMap& tablets) const;
  // `key` is the client's key of the record `stored`.
  bool Has(const RecordKey& stored, std::string_view key) const;
  // How far a scan has come through its part, of kPartitionCount. It stands at `slot`, and at `segment` of a partition.
  uint32_t Progress(uint32_t slot, uint32_t segment) const;

 private:
  ScanPart part_;
  bool by_segments_ = false;
  // Slots, or segments.
  uint32_t first_ = 0;
  uint32_t end_ = kPartitionCount;
};

}  // namespace henge
