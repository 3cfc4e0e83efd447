// The part of a restore that brings buckets, their numbers on the Redis port, caches and key events. The calls block.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/model/ring/cluster_state.h"
#include "storage/model/restored.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

struct WantedBucket {
  const Bucket* from;  // in the backup
  std::string to;
  bool has_automatic_tablets = false;

  // A copy under a new name doesn't take the number from its original.
  std::optional<int> number() const { return to == from->name ? from->redis_db : std::nullopt; }
};

// ALREADY_EXISTS if another bucket keeps the number, so that Redis clients wouldn't see the restored keys.
absl::Status CheckNumberIsFree(Context& context, const ClusterState& now, const WantedBucket& wanted);

// Gives a bucket that is new or empty the settings that it had. An empty one with a new name keeps its own: the
// operator has made it for this.
absl::Status BringSettings(Context& context, const ClusterState& now, const WantedBucket& wanted, RestoreInto into);

// Creates the caches of the backup that the cluster lacks, without keys. Tells of each, also if it fails.
void BringCaches(Context& context, const ClusterState& then, const ClusterState& now);

}  // namespace henge::cli
