// Restores the settings of a backup: buckets, their Redis database numbers, caches and key events. The calls block.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/model/ring/cluster_state.h"
#include "storage/model/restored.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

struct WantedBucket {
  const Bucket* from;  // The bucket as the backup has it.
  std::string to;
  bool has_automatic_tablets = false;

  // Returns the Redis database number to restore. A copy under a new name doesn't take the original's number.
  std::optional<int> number() const { return to == from->name ? from->redis_db : std::nullopt; }
};

// Returns ALREADY_EXISTS if another bucket has the Redis database number of `wanted` and won't give it up. Redis
// clients could then not reach the restored keys.
absl::Status CheckNumberIsFree(Context& context, const ClusterState& now, const WantedBucket& wanted);

// Gives a new or empty bucket the settings from the backup. An empty bucket with a new name keeps its own settings,
// because the operator created it for this restore. `then` is the cluster state of the backup.
absl::Status BringSettings(Context& context, const ClusterState& then, const ClusterState& now,
                           const WantedBucket& wanted, RestoreInto into);

// Creates, without keys, the backup's caches that the cluster lacks. Tells the user of each success and failure.
void BringCaches(Context& context, const ClusterState& then, const ClusterState& now);

}  // namespace henge::cli
