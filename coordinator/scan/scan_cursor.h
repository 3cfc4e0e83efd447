// The position of a scan. The client gets it with each page, and sends it back for the next one. It is opaque to the
// client.
//
// Encoding: format byte, cluster id, partition, storage cursor of the partition, checksum of everything before.
// Untrusted input.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/model/ring/record_key.h"
#include "core/model/ring/tablet_map.h"

namespace henge {

// One of the parts of a parallel scan, counted from 0.
struct ScanPart {
  uint32_t index = 0;
  uint32_t count = 1;
};

struct ScanCursor {
  int partition = 0;            // the next one to read from; kPartitionCount at the end of the ring
  std::string in_partition;     // the storage's cursor; empty = from its start
  bool is_of_together = false;  // so it says nothing about the bucket once that is spread
  uint32_t conversions = 0;     // of the bucket; after a further one it says nothing either

  // Where it stood in tablets that have split since. Their successors leave out the keys up to there.
  std::vector<std::string> passed = {};
  bool operator==(const ScanCursor&) const = default;
};

// The segments of all partitions, numbered in the order of a scan.
inline constexpr uint32_t kPartitionSegments = 256;
inline constexpr uint32_t kRingSegments = kPartitionCount * kPartitionSegments;
uint32_t RingSegmentOf(const RecordKey& key);
// The first segment that a scan at `cursor` has not read to its end.
uint32_t RingSegmentOf(const ScanCursor& cursor);
// Before all records of `segment`, which is at most kRingSegments.
ScanCursor CursorAtSegment(uint32_t segment);
// Behind `last`, a record of another bucket, and as near as possible to the next record of `bucket`. That bucket has no
// empty key.
ScanCursor CursorBehindOthers(const RecordKey& last, BucketId bucket);

// Takes the cursor to one of the listed tablets, or to the end.
ScanCursor InListedTablet(ScanCursor cursor, const TabletMap& tablets);
// Whether the scan has had the client's `key` before a split.
bool HasPassed(const ScanCursor& cursor, BucketId bucket, std::string_view key);

std::string SealScanCursor(const ScanCursor& cursor, ClusterId cluster, ScanPart part = {});

// INVALID_ARGUMENT if it is damaged or belongs to another cluster or part. An empty `sealed` is the start of the ring.
absl::StatusOr<ScanCursor> OpenScanCursor(std::string_view sealed, ClusterId cluster, ScanPart part = {});

}  // namespace henge
