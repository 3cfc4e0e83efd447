// Export and import of whole clusters: all buckets with their settings, in the lines of export_line.h.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "henge/admin.h"
#include "tools/cli/common/context.h"
#include "tools/cli/transfer/export_writer.h"
#include "tools/cli/transfer/record_walk.h"

namespace henge::cli {

// Writes all buckets to `file`, which appears whole or not at all; an empty name means standard output.
ExitCode ExportAllBuckets(Context& context, const std::string& file, const WalkFlags& flags, ExportForm form);

// Makes the bucket, or gives one that is there these settings. Returns once all members that answer know them. Lowers
// quorums that a cluster with fewer replicas can't have, and says so.
// FAILED_PRECONDITION if a bucket of this name has another conflict policy, kind or placement, which never change.
absl::Status BringBucket(Context& context, BucketOptions bucket);
// Waits until each member that answers has this version of the cluster state, at most for the timeout.
void AwaitStateVersion(Context& context, uint64_t version);
// Takes its number on the Redis port from `bucket` if another bucket has that number, and says so.
absl::Status LeaveOutTakenNumber(Context& context, BucketOptions* bucket);

}  // namespace henge::cli
