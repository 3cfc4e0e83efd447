// Merges the pages that several replicas have sent for one range (P56).
//
// The function has no side effects. Each page is complete only up to its cursor, so the merge stops at the earliest of
// the cursors.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/messages/messages.h"
#include "core/model/versions/conflict.h"
#include "core/model/versions/object.h"

namespace henge {

struct MergedRecord {
  RecordKey key;
  Object object;
};

struct MergedRange {
  std::vector<MergedRecord> records;  // In the order of the range. Includes deleted and expired records.
  std::string last;                   // The last key that all pages cover. Unused if `done`.
  bool done = false;
};

// Merges `pages`. Skips a record that can't be decoded, just as a replica's store skips a damaged record (P35). Returns
// INTERNAL if a page has a key or a cursor outside of `range`.
absl::StatusOr<MergedRange> MergeRangePages(std::vector<ScanReply> pages, const RecordRange& range,
                                            ConflictPolicy conflict);

}  // namespace henge
