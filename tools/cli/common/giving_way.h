// Decides which buckets a restore or an import may replace with its own bucket. The calls block.
//
// Any client command, even a health check, creates the Redis database that it uses. While such a bucket holds no key,
// it *gives way*: the bucket with the data takes over its name or number.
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
  bool estimated = false;  // True if the counts are inexact, because some keys are about to expire.

  bool none_live() const { return live == 0 && !estimated; }
};

// Returns, by bucket id, the highest key counts that any node reports. Returns UNAVAILABLE unless all nodes answer,
// since a silent node could hold the only copies.
absl::StatusOr<std::map<uint32_t, KeysOfBucket>> CountKeys(Context& context, const ClusterState& state);

// Returns whether `bucket` looks like a Redis database that the cluster created automatically when a client first used
// it: it has the default name, number and settings.
bool IsAsOfFirstUse(const Bucket& bucket);

// Returns the ids of the buckets that have `name` or the Redis database `number`, and that a restore or an import may
// replace because they were created automatically and hold no key.
absl::StatusOr<std::vector<uint32_t>> BucketsGivingWay(Context& context, const ClusterState& state,
                                                       const std::string& name, std::optional<int> number);

// Returns the bucket that has the Redis database `number`, is not called `name`, and is not among the replaceable
// buckets in `giving_way`. Returns null if there is none.
const Bucket* KeeperOfNumber(const ClusterState& state, const std::string& name, std::optional<int> number,
                             const std::vector<uint32_t>& giving_way);

}  // namespace henge::cli
