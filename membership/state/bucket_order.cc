#include "membership/state/bucket_order.h"

#include <algorithm>
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"

namespace henge {
namespace {

absl::StatusOr<ClusterState> IfCachesFit(const ClusterState& before, absl::StatusOr<ClusterState> after,
                                         uint64_t limit) {
  if (!after.ok() || CacheBytesOf(*after) <= std::max(limit, CacheBytesOf(before))) return after;
  return absl::InvalidArgumentError(absl::StrCat(
      "all caches together would take ", CacheBytesOf(*after) >> 20, " MiB of each node, and this node has ",
      limit >> 20, " MiB for them: give a lower --max-memory, or raise limits.cache_memory on the nodes"));
}

}  // namespace

absl::StatusOr<StateChange> ChangeOf(const BucketOrder& order, uint64_t cache_bytes_max) {
  if (order.action != BucketOrder::Action::kCreate &&
      !(order.conflict.empty() && order.kind.empty() && order.placement.empty())) {
    const char* fixed = !order.kind.empty() ? "kind" : !order.conflict.empty() ? "conflict policy" : "placement";
    return absl::InvalidArgumentError(
        absl::StrCat("a bucket's ", fixed, " is chosen when it is created, and never changes: create another bucket"));
  }
  HENGE_ASSIGN_OR_RETURN(const ConflictPolicy conflict, ParseKindAndConflict(order.kind, order.conflict));
  const bool cache = order.kind == "cache";
  HENGE_ASSIGN_OR_RETURN(const BucketPlacement placement,
                         ParsePlacement(cache && order.placement.empty() ? "spread" : order.placement));
  const bool typed = cache || order.kind == "typed";
  if (!typed && !order.placement.empty() && placement == BucketPlacement::kTogether) {
    return absl::InvalidArgumentError(
        "only a typed bucket keeps its keys together: add --kind typed, or leave out the placement");
  }
  BucketSettings settings{.read_quorum = order.read_quorum,
                          .write_quorum = order.write_quorum,
                          .ttl_ms = order.ttl_ms,
                          .redis_db = order.redis_db,
                          .bytes_max = order.max_memory_bytes};
  if (!order.eviction.empty()) {
    HENGE_ASSIGN_OR_RETURN(settings.eviction, ParseEvictionPolicy(order.eviction));
  }
  if (!order.mode.empty()) {
    HENGE_ASSIGN_OR_RETURN(settings.mode, ParseBucketMode(order.mode));
  }
  if (!order.durability.empty()) {
    HENGE_ASSIGN_OR_RETURN(settings.durability, ParseDurability(order.durability));
  }
  switch (order.action) {
    case BucketOrder::Action::kCreate:
      return StateChange([=, name = order.name](const ClusterState& state) {
        if (cache) return IfCachesFit(state, CreateCache(state, name, placement, settings), cache_bytes_max);
        return typed ? CreateTypedBucket(state, name, placement, settings)
                     : CreateBucket(state, name, conflict, settings);
      });
    case BucketOrder::Action::kSet:
      return StateChange([=, name = order.name](const ClusterState& state) {
        return IfCachesFit(state, SetBucket(state, name, settings), cache_bytes_max);
      });
    case BucketOrder::Action::kDrop:
      return StateChange([name = order.name](const ClusterState& state) { return DropBucket(state, name); });
  }
  return absl::InvalidArgumentError("unknown action: a bucket can be created, set or dropped");
}

}  // namespace henge
