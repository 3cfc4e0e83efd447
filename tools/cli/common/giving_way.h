// Decides which buckets give way to one that a restore or an import brings. The calls block.
//
// Any command of a client, also a health check, makes the Redis database that it uses. While such a bucket holds no
// key, it must not keep the name or the number from the bucket that has the data.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

struct KeysOfBucket {
  uint64_t live = 0;
  uint64_t records = 0;
  bool estimated = false;  // some are about to expire

  bool none_live() const { return live == 0 && !estimated; }
};

// By the ids of the buckets: the most that any node holds. UNAVAILABLE unless all answer, since a silent one could hold
// the only copies.
absl::StatusOr<std::map<uint32_t, KeysOfBucket>> CountKeys(Context& context, const ClusterState& state);

// Whether it has the name, the number and the settings that a first use gives.
bool IsAsOfFirstUse(const Bucket& bucket);

// The ids of the buckets that have this name or this number, and give way.
absl::StatusOr<std::vector<uint32_t>> BucketsGivingWay(Context& context, const ClusterState& state,
                                                       const std::string& name, std::optional<int> number);

// Null unless a bucket of another name has `number`, and doesn't give way.
const Bucket* KeeperOfNumber(const ClusterState& state, const std::string& name, std::optional<int> number,
                             const std::vector<uint32_t>& giving_way);

}  // namespace henge::cli
