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
// FAILED_PRECONDITION if a bucket of this name has another conflict policy, which never changes.
absl::Status BringBucket(Context& context, BucketOptions bucket);

}  // namespace henge::cli
