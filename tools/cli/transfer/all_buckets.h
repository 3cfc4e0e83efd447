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

// Makes the bucket, or gives one that is there these settings. Returns once all members that answer know them.
// FAILED_PRECONDITION if a bucket of this name has another conflict policy or kind. It keeps its placement.
// Likewise if another one keeps its number on the Redis port. Empty databases give way (giving_way.h).
absl::Status BringBucket(Context& context, const BucketOptions& bucket);
// The same, but ALREADY_EXISTS if a bucket of this name is there and doesn't give way.
absl::Status BringNewBucket(Context& context, const BucketOptions& bucket);
// Adds `events` to the cluster's notify-keyspace-events. Those that it has stay, since its clients may need them.
absl::Status BringKeyEvents(Context& context, uint32_t events);
// Waits until each member that answers has this version of the cluster state, at most for the timeout.
void AwaitStateVersion(Context& context, uint64_t version);
// Takes its number on the Redis port from `bucket` if another bucket keeps that number, and says so.
absl::Status LeaveOutTakenNumber(Context& context, BucketOptions* bucket);

}  // namespace henge::cli
