#include "coordinator/scan/scan_cursor.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "coordinator/scan/cursor_scope.h"
#include "core/base/byte_codec.h"
#include "core/base/limits.h"
#include "core/model/ring/scan_position.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"

namespace henge {
namespace {

constexpr uint8_t kFormat = 1;
constexpr uint8_t kTogetherCursorFormat = 2;
// In the format byte: the number of a part, and that of all parts, follow the cluster id.
constexpr uint8_t kCursorOfPartBit = 0x10;
// A position begins with its partition and its segment, and the bucket follows (ScanPositionOf).
constexpr int kPositionSegmentBytes = 3;
constexpr int kPositionBucketBytes = 4;

// A tablet can be halved so often.
constexpr size_t kPassedTabletsMax = 14;

PartitionId PartitionOfPosition(std::string_view position) {
  const int number = static_cast<uint8_t>(position[0]) << 8 | static_cast<uint8_t>(position[1]);
  return PartitionId(static_cast<uint16_t>(number % kPartitionCount));
}

void AppendToPosition(uint32_t number, int bytes, std::string* position) {
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) *position += static_cast<char>(number >> shift);
}

}  // namespace

uint32_t RingSegmentOf(const RecordKey& key) {
  return key.partition.value() * kPartitionSegments + SegmentOf(key.bucket, key.key);
}

uint32_t RingSegmentOf(const ScanCursor& cursor) {
  const uint32_t first = static_cast<uint32_t>(cursor.partition) * kPartitionSegments;
  if (cursor.in_partition.size() < kPositionSegmentBytes) return first;
  return first + static_cast<uint8_t>(cursor.in_partition[kPositionSegmentBytes - 1]);
}

ScanCursor CursorAtSegment(uint32_t segment) {
  ScanCursor cursor{.partition = static_cast<int>(segment / kPartitionSegments)};
  if (segment < kRingSegments) AppendToPosition(segment, kPositionSegmentBytes, &cursor.in_partition);
  return cursor;
}

ScanCursor CursorBehindOthers(const RecordKey& last, BucketId bucket) {
  ScanCursor cursor = CursorAtSegment(RingSegmentOf(last) + (last.bucket < bucket ? 0 : 1));
  if (cursor.partition < kPartitionCount) AppendToPosition(bucket.value(), kPositionBucketBytes, &cursor.in_partition);
  return cursor;
}

ScanCursor InListedTablet(ScanCursor cursor, const TabletMap& tablets) {
  const int next = tablets.PartitionToResume(cursor.partition);
  if (std::exchange(cursor.partition, next) != next) {
    if (cursor.in_partition.size() >= kPositionSegmentBytes) cursor.passed.push_back(cursor.in_partition);
    cursor.in_partition.clear();
  }
  const std::optional<Tablet> present = tablets.TabletIn(PartitionId(static_cast<uint16_t>(next)));
  std::erase_if(cursor.passed, [&](const std::string& position) {
    const auto former = std::ranges::find(tablets.former(), PartitionOfPosition(position), &Tablet::partition);
    return former == tablets.former().end() || !present.has_value() || !former->HasSlot(present->first_slot);
  });
  return cursor;
}

bool HasPassed(const ScanCursor& cursor, BucketId bucket, std::string_view key) {
  return std::ranges::any_of(cursor.passed, [&](const std::string& position) {
    return ScanPositionOf(bucket, KeyInTablet(PartitionOfPosition(position), bucket, key).key) <= position;
  });
}

std::string SealScanCursor(const ScanCursor& cursor, ClusterId cluster, ScanPart part) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte((cursor.is_of_together ? kTogetherCursorFormat : kFormat) | (part.count > 1 ? kCursorOfPartBit : 0));
  out.Fixed64(cluster.value());
  if (part.count > 1) {
    out.Varint(part.index);
    out.Varint(part.count);
  }
  out.Varint(static_cast<uint64_t>(cursor.partition));
  out.String(cursor.in_partition);
  if (cursor.conversions > 0 || !cursor.passed.empty()) out.Varint(cursor.conversions);
  for (const std::string& position : cursor.passed) out.String(position);
  return WithCursorChecksum(CursorKind::kScan, std::move(bytes));
}

absl::StatusOr<ScanCursor> OpenScanCursor(std::string_view sealed, ClusterId cluster, ScanPart part) {
  if (sealed.empty()) return ScanCursor{};
  auto refused = [] {
    return absl::InvalidArgumentError(
        "the scan cursor is broken: give exactly what the last page returned, or none to start again");
  };
  const std::optional<std::string_view> body = CursorBody(CursorKind::kScan, sealed);
  if (!body.has_value()) return refused();
  ByteReader in(*body);
  const uint8_t first = in.Byte();
  const int format = first & ~kCursorOfPartBit;
  if (format != kFormat && format != kTogetherCursorFormat) return refused();
  if (in.Fixed64() != cluster.value()) {
    return absl::InvalidArgumentError("the scan cursor is of another cluster: start the scan again without a cursor");
  }
  const bool is_of_part = (first & kCursorOfPartBit) != 0;
  const uint64_t index = is_of_part ? in.Varint() : 0;
  const uint64_t count = is_of_part ? in.Varint() : 1;
  if (is_of_part && count < 2) return refused();
  if (index != part.index || count != part.count) {
    return absl::InvalidArgumentError(absl::StrCat("the scan cursor is of part ", index, " of ", count,
                                                   ", and this is part ", part.index, " of ", part.count,
                                                   ": give each part its own cursor"));
  }
  ScanCursor cursor;
  cursor.is_of_together = format == kTogetherCursorFormat;
  cursor.partition = static_cast<int>(in.VarintUpTo(kPartitionCount));
  cursor.in_partition = std::string(in.String());
  if (in.ok() && !in.AtEnd()) {
    cursor.conversions = static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX));
    if (cursor.conversions == 0 && in.AtEnd()) return refused();
  }
  while (in.ok() && !in.AtEnd() && cursor.passed.size() < kPassedTabletsMax) {
    if (cursor.passed.emplace_back(in.String()).size() < kPositionSegmentBytes) return refused();
  }
  if (!in.AtEnd()) return refused();
  return cursor;
}

}  // namespace henge
