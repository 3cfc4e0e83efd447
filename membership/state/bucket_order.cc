#include "membership/state/bucket_order.h"

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"

namespace henge {

absl::StatusOr<StateChange> ChangeOf(const BucketOrder& order) {
  if (order.action != BucketOrder::Action::kCreate &&
      !(order.conflict.empty() && order.kind.empty() && order.placement.empty())) {
    const char* fixed = !order.kind.empty() ? "kind" : !order.conflict.empty() ? "conflict policy" : "placement";
    return absl::InvalidArgumentError(
        absl::StrCat("a bucket's ", fixed, " is chosen when it is created, and never changes: create another bucket"));
  }
  HENGE_ASSIGN_OR_RETURN(const ConflictPolicy conflict, ParseKindAndConflict(order.kind, order.conflict));
  HENGE_ASSIGN_OR_RETURN(const BucketPlacement placement, ParsePlacement(order.placement));
  const bool typed = order.kind == "typed";
  if (!typed && !order.placement.empty() && placement == BucketPlacement::kTogether) {
    return absl::InvalidArgumentError(
        "only a typed bucket keeps its keys together: add --kind typed, or leave out the placement");
  }
  BucketSettings settings{.read_quorum = order.read_quorum,
                          .write_quorum = order.write_quorum,
                          .ttl_ms = order.ttl_ms,
                          .redis_db = order.redis_db};
  if (!order.mode.empty()) {
    HENGE_ASSIGN_OR_RETURN(settings.mode, ParseBucketMode(order.mode));
  }
  if (!order.durability.empty()) {
    HENGE_ASSIGN_OR_RETURN(settings.durability, ParseDurability(order.durability));
  }
  switch (order.action) {
    case BucketOrder::Action::kCreate:
      return StateChange([name = order.name, conflict, typed, placement, settings](const ClusterState& state) {
        return typed ? CreateTypedBucket(state, name, placement, settings)
                     : CreateBucket(state, name, conflict, settings);
      });
    case BucketOrder::Action::kSet:
      return StateChange(
          [name = order.name, settings](const ClusterState& state) { return SetBucket(state, name, settings); });
    case BucketOrder::Action::kDrop:
      return StateChange([name = order.name](const ClusterState& state) { return DropBucket(state, name); });
  }
  return absl::InvalidArgumentError("unknown action: a bucket can be created, set or dropped");
}

}  // namespace henge
