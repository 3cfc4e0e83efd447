#include "coordinator/scan/scan_cursor.h"

#include "absl/status/status.h"
#include "core/base/byte_codec.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

constexpr uint8_t kFormat = 1;
constexpr uint8_t kTogetherCursorFormat = 2;
constexpr uint64_t kChecksumSeed = 0x7363'616e'6375'7273;
constexpr size_t kChecksumBytes = 8;
// A position begins with its partition and its segment, and the bucket follows (ScanPositionOf).
constexpr int kPositionSegmentBytes = 3;
constexpr int kPositionBucketBytes = 4;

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

std::string SealScanCursor(const ScanCursor& cursor, ClusterId cluster) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(cursor.is_of_together ? kTogetherCursorFormat : kFormat);
  out.Fixed64(cluster.value());
  out.Varint(static_cast<uint64_t>(cursor.partition));
  out.String(cursor.in_partition);
  if (cursor.conversions > 0) out.Varint(cursor.conversions);
  const uint64_t checksum = Hash64(bytes, kChecksumSeed);
  out.Fixed64(checksum);
  return bytes;
}

absl::StatusOr<ScanCursor> OpenScanCursor(std::string_view sealed, ClusterId cluster) {
  if (sealed.empty()) return ScanCursor{};
  auto refused = [] {
    return absl::InvalidArgumentError(
        "the scan cursor is broken: give exactly what the last page returned, or none to start again");
  };
  if (sealed.size() < kChecksumBytes) return refused();
  const std::string_view body = sealed.substr(0, sealed.size() - kChecksumBytes);
  if (ByteReader(sealed.substr(body.size())).Fixed64() != Hash64(body, kChecksumSeed)) return refused();
  ByteReader in(body);
  const uint8_t format = in.Byte();
  if (format != kFormat && format != kTogetherCursorFormat) return refused();
  if (in.Fixed64() != cluster.value()) {
    return absl::InvalidArgumentError("the scan cursor is of another cluster: start the scan again without a cursor");
  }
  ScanCursor cursor;
  cursor.is_of_together = format == kTogetherCursorFormat;
  cursor.partition = static_cast<int>(in.VarintUpTo(kPartitionCount));
  cursor.in_partition = std::string(in.String());
  if (in.ok() && !in.AtEnd()) {
    cursor.conversions = static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX));
    if (cursor.conversions == 0) return refused();
  }
  if (!in.AtEnd()) return refused();
  return cursor;
}

}  // namespace henge
