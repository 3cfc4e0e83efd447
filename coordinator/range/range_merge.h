// Merges the pages that several replicas have sent for one range (P56).
//
// Pure. Each page is complete up to its cursor. So the merge is complete up to the first of these cursors, and stops
// there.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "coordinator/scan/scan_merge.h"
#include "core/model/messages/messages.h"
#include "core/model/versions/conflict.h"

namespace henge {

struct MergedRange {
  std::vector<MergedRecord> records;  // in the order of the range, deleted and expired ones included
  std::string last;                   // unless `done`: the last key that all pages cover
  bool done = false;
};

// A record that can't be decoded is left out, as its store would have done (P35). INTERNAL if a page has a key or a
// cursor outside of `range`.
absl::StatusOr<MergedRange> MergeRangePages(std::vector<ScanReply> pages, const RecordRange& range,
                                            ConflictPolicy conflict);

}  // namespace henge
