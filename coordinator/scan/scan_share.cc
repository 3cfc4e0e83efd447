#include "coordinator/scan/scan_share.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"

namespace henge {

absl::StatusOr<ScanShare> ScanShare::Of(ScanPart part, std::string_view prefix, bool is_together) {
  if (part.count == 0 || part.count > kScanPartsMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("a scan can't have ", part.count, " parts: ask for 1 to ", kScanPartsMax));
  }
  if (part.index >= part.count) {
    return absl::InvalidArgumentError(absl::StrCat("there is no part ", part.index, " of ", part.count,
                                                   ": parts are counted from 0, so the last one is ", part.count - 1));
  }
  ScanShare share;
  share.part_ = part;
  share.by_segments_ = is_together;
  const uint32_t all = is_together ? kPartitionSegments : kPartitionCount;
  share.first_ = all * part.index / part.count;
  share.end_ = all * (part.index + 1) / part.count;
  if (!is_together && HashTag(prefix).size() < prefix.size()) {
    const uint32_t slot = PartitionOf(prefix).value();
    share.first_ = std::max(share.first_, slot);
    share.end_ = std::min(share.end_, slot + 1);
  }
  return share;
}

ScanCursor ScanShare::Confine(ScanCursor cursor, const TabletMap& tablets) const {
  ScanCursor end{.partition = kPartitionCount};
  if (cursor.partition == kPartitionCount || first_ >= end_) return end;
  if (by_segments_) {
    const uint32_t segment = RingSegmentOf(cursor) % kPartitionSegments;
    if (segment >= end_) return end;
    return segment < first_ ? CursorAtSegment(RingSegmentOf(cursor) - segment + first_) : cursor;
  }
  const std::optional<Tablet> tablet = tablets.TabletIn(PartitionId(static_cast<uint16_t>(cursor.partition)));
  if (!tablet.has_value()) return cursor;
  if (tablet->first_slot >= end_) return end;
  if (tablet->last_slot >= first_) return cursor;
  // The cursor skips ahead to the tablet with this scan's first slot. `cursor.passed` is kept: that tablet may come
  // from a split, and hold keys that the scan has already returned.
  cursor.partition = tablets.PartitionOfSlot(first_).value();
  cursor.in_partition.clear();
  return cursor;
}

bool ScanShare::Has(const RecordKey& stored, std::string_view key) const {
  if (first_ == 0 && end_ == (by_segments_ ? kPartitionSegments : kPartitionCount)) return true;
  const uint32_t place = by_segments_ ? SegmentOf(stored.bucket, stored.key) : PartitionOf(key).value();
  return first_ <= place && place < end_;
}

uint32_t ScanShare::Progress(uint32_t slot, uint32_t segment) const {
  if (part_.count == 1) return slot;
  if (slot == kPartitionCount || first_ >= end_) return kPartitionCount;
  return (std::clamp(by_segments_ ? segment : slot, first_, end_) - first_) * kPartitionCount / (end_ - first_);
}

}  // namespace henge
