// Whether a cluster can serve, from what its members say of themselves. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/model/ring/cluster_health.h"
#include "core/model/ring/ring.h"
#include "tools/cli/common/cluster_view.h"

namespace henge::cli {

ClusterHealth HealthOf(const Ring& ring, const std::vector<MemberAnswer>& answers);
// One or two sentences, for the command line.
std::string Summary(const ClusterHealth& health);

// `state` with the cluster version that the members name. The encoding for clients lacks it.
ClusterState WithClusterVersion(ClusterState state, const std::vector<MemberAnswer>& answers);

// The keys of a bucket in the whole cluster. Each counts once, although several members hold it.
struct ClusterKeys {
  std::string bucket;
  uint64_t live = 0;
  uint64_t records = 0;  // with those of deleted and expired keys
  // The replicas differ, partitions move, some members don't answer, or some values are about to expire.
  bool estimated = false;
};
// In the order of the buckets.
std::vector<ClusterKeys> CountKeys(const ClusterState& state, const std::vector<MemberAnswer>& answers);

// The keys that a member holds in all buckets together. The records of a dropped bucket go after a while, and don't
// count.
BucketKeysView KeysHeldBy(const ClusterState& state, const NodeStatus& status);

// Says what a member refuses if its disk is short of room: "refuses puts".
const char* DiskRefusal(const std::string& disk);

// Of a member that is rebuilding its data: how much it has of what the others have, in percent. 100 if nothing misses.
int RebuiltPercent(const MemberAnswer& member, const std::vector<MemberAnswer>& answers);

}  // namespace henge::cli
