// Merges the pages that several replicas sent for one partition.
//
// Pure. Each page is in storage order (segment, bucket id, key) and complete up to its last record. So the merge is
// complete up to the smallest of these last records, and stops there.
#pragma once

#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/model/messages/messages.h"
#include "core/model/quorum/range_merge.h"
#include "core/model/versions/conflict.h"
#include "core/model/versions/object.h"

namespace henge {

struct MergedPage {
  std::vector<MergedRecord> records;
  std::string cursor;   // of the storage, unless done
  bool done = false;    // the partition ends here
  size_t bytes = 0;     // of the records as a replica keeps them
  int undecodable = 0;  // records that were left out because they are damaged (P35)
};

// `conflict_of` returns the policy of a bucket. INTERNAL if a page is empty but not the last one, because the scan
// could not continue.
absl::StatusOr<MergedPage> MergeScanPages(std::vector<ScanReply> pages,
                                          absl::FunctionRef<ConflictPolicy(BucketId)> conflict_of);

}  // namespace henge
