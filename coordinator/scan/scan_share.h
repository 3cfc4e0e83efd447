// ScanShare is the portion of a bucket that one scan reads. A parallel scan divides a bucket into *parts*, and each
// worker reads one. A hash tag in the scan's prefix narrows the portion to one slot.
//
// It is a plain value. The parts of a spread bucket are ranges of hash slots, so a split of its tablets moves no key to
// another part. If a bucket lies together in one partition, its parts are ranges of that partition's segments.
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
  // Covers all hash slots of a spread bucket.
  ScanShare() = default;
  // Returns the portion of the bucket that one worker of a parallel scan reads, or INVALID_ARGUMENT if `part` is out of
  // range.
  static absl::StatusOr<ScanShare> Of(ScanPart part, std::string_view prefix, bool is_together);

  ScanPart part() const { return part_; }
  // Returns the partition after the last one that this scan reads. Meaningful only in a bucket with a tablet for each
  // slot.
  int end_partition() const { return static_cast<int>(end_); }

  // Returns `cursor`, confined to the range that this scan reads. A cursor before the range moves to its start, and a
  // cursor after the range moves to the end of the ring. `cursor` must name one of `tablets`, or the end.
  ScanCursor Confine(ScanCursor cursor, const TabletMap& tablets) const;
  // Returns true if the record `stored` lies in the range that this scan reads. `key` is that record's key as the
  // client knows it.
  bool Has(const RecordKey& stored, std::string_view key) const;
  // Returns how far a scan has come through its range, from 0 to kPartitionCount. The scan is at `slot`, and at
  // `segment` within a partition.
  uint32_t Progress(uint32_t slot, uint32_t segment) const;

 private:
  ScanPart part_;
  bool by_segments_ = false;
  // The scan reads the range [first_, end_). These are segments of one partition if `by_segments_`, and otherwise hash
  // slots.
  uint32_t first_ = 0;
  uint32_t end_ = kPartitionCount;
};

}  // namespace henge
