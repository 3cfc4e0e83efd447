// ScanShare is the portion of a bucket that one scan reads: the scan's part, narrowed to the hash tag in its prefix.
//
// It is a pure value. The parts of a spread bucket are ranges of slots, so a split of its tablets moves no key to
// another part. A together bucket lies in one partition, and its parts are ranges of that partition's segments.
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
  // Makes the share that covers a whole spread bucket.
  ScanShare() = default;
  // Returns the share of `part`, or INVALID_ARGUMENT if there is no such part.
  static absl::StatusOr<ScanShare> Of(ScanPart part, std::string_view prefix, bool is_together);

  ScanPart part() const { return part_; }
  // Returns the partition after the share's last one. Meaningful only in a bucket with a tablet for each slot.
  int end_partition() const { return static_cast<int>(end_); }

  // Moves a cursor that lies before the share to the share's start, and a cursor after the share to the end of the
  // ring. `cursor` must name one of `tablets`, or the end.
  ScanCursor Confine(ScanCursor cursor, const TabletMap& tablets) const;
  // Returns true if the record `stored` belongs to the share. `key` is that record's key as the client knows it.
  bool Has(const RecordKey& stored, std::string_view key) const;
  // Returns the progress of a scan through its part, from 0 to kPartitionCount. The scan is at `slot`, and at `segment`
  // within a partition.
  uint32_t Progress(uint32_t slot, uint32_t segment) const;

 private:
  ScanPart part_;
  bool by_segments_ = false;
  // The share is the range [first_, end_): of segments if `by_segments_`, and otherwise of slots.
  uint32_t first_ = 0;
  uint32_t end_ = kPartitionCount;
};

}  // namespace henge
