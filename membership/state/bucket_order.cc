#include "membership/state/bucket_order.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/messages/key_events.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/replica_count.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/tablets/tablet_choice.h"
#include "membership/model/quorum_overlap.h"

namespace henge {
namespace {

// One may have the name, and another the number.
constexpr size_t kDisplacedBucketsMax = 2;

absl::StatusOr<ClusterState> IfCachesFit(const ClusterState& before, absl::StatusOr<ClusterState> after,
                                         uint64_t limit) {
  if (!after.ok() || CacheBytesOf(*after) <= std::max(limit, CacheBytesOf(before))) return after;
  return absl::InvalidArgumentError(absl::StrCat(
      "all caches together would take ", CacheBytesOf(*after) >> 20, " MiB of each node, and this node has ",
      limit >> 20, " MiB for them: give a lower --max-memory, or raise limits.cache_memory on the nodes"));
}

// The plan that raises N has judged only the buckets as they were then. So until its moves have ended, a strict bucket
// gets no quorums that overlap among the copies of today and not among those to come.
absl::StatusOr<ClusterState> IfQuorumsLast(const ClusterState& before, absl::StatusOr<ClusterState> after,
                                           const std::string& name) {
  const auto stops_overlapping = [&before](const Bucket* bucket) {
    if (bucket == nullptr || bucket->mode != BucketMode::kStrict) return false;
    const Quorums quorums = Quorums::Of(*bucket);
    return quorums.Overlap(LeastReplicas(before)) && !quorums.Overlap(before.replicas);
  };
  if (!after.ok() || before.moves.empty() || before.WantedReplicas() != before.replicas) return after;
  if (!stops_overlapping(after->FindBucket(name)) || stops_overlapping(before.FindBucket(name))) return after;
  return absl::FailedPreconditionError(
      absl::StrCat("the number of copies is rising, and the strict bucket ", name, " would ",
                   Quorums::Of(*after->FindBucket(name)).GapText(before.replicas),
                   ". Nothing was changed: give 0 for both quorums, which means majorities"));
}

absl::Status DisplaceDatabase(BucketId id, ClusterState* state) {
  const auto bucket = std::ranges::find(state->buckets, id, &Bucket::id);
  if (bucket == state->buckets.end() || !bucket->redis_db.has_value()) {
    return absl::FailedPreconditionError(
        absl::StrCat("no Redis database has the bucket id ", id.value(), ": list the buckets, and try again"));
  }
  HENGE_RETURN_IF_ERROR(CheckIsLocal(*bucket, "give way to another"));
  std::string name = absl::StrCat("displaced-", id.value());
  if (state->FindBucket(name) != nullptr) {
    return absl::AlreadyExistsError(
        absl::StrCat("the name \"", name, "\" is in use, so \"", bucket->name, "\" can't give way: drop one of them"));
  }
  bucket->name = std::move(name);
  bucket->redis_db.reset();
  bucket->key_events = 0;
  return absl::OkStatus();
}

absl::StatusOr<StateChange> AdditionOfKeyEvents(const std::string& letters) {
  const std::optional<uint32_t> events = ParseKeyEvents(letters);
  if (!events.has_value()) return absl::InvalidArgumentError("unknown key events: give letters of Ag$lshzxeKEtmdn");
  return StateChange([events](const ClusterState& state) { return WithKeyEvents(state, state.key_events | *events); });
}

absl::StatusOr<TabletWish> TabletWishOf(const BucketOrder& order, bool is_typed_and_spread) {
  if (!is_typed_and_spread && !order.tablets.empty()) {
    return absl::InvalidArgumentError(
        "only a spread typed bucket or cache has tablets: give --kind typed --placement spread, or leave them out");
  }
  // A shared bucket can't be converted later, so it gets the placement that fits a cluster of any size.
  const bool is_per_slot = !is_typed_and_spread || (order.shared && order.tablets.empty());
  return ParseTabletWish(is_per_slot ? "per-slot" : order.tablets, order.shards);
}

absl::StatusOr<StateChange> ChangeOfAction(const BucketOrder& order, uint64_t cache_bytes_max) {
  if (order.action != BucketOrder::Action::kCreate &&
      !(order.conflict.empty() && order.kind.empty() && order.placement.empty() && order.tablets.empty())) {
    const char* fixed = !order.kind.empty() ? "kind" : "conflict policy";
    if (order.kind.empty() && order.conflict.empty()) {
      return absl::InvalidArgumentError("a bucket's placement is no setting: use 'henge bucket convert'");
    }
    return absl::InvalidArgumentError(
        absl::StrCat("a bucket's ", fixed, " is chosen when it is created, and never changes: create another bucket"));
  }
  HENGE_ASSIGN_OR_RETURN(const ConflictPolicy conflict, ParseKindAndConflict(order.kind, order.conflict));
  const bool cache = order.kind == "cache";
  HENGE_ASSIGN_OR_RETURN(
      const BucketPlacement placement,
      ParsePlacement((cache || !order.tablets.empty()) && order.placement.empty() ? "spread" : order.placement));
  const bool typed = cache || order.kind == "typed";
  if (!typed && !order.placement.empty() && placement == BucketPlacement::kTogether) {
    return absl::InvalidArgumentError(
        "only a typed bucket keeps its keys together: add --kind typed, or leave out the placement");
  }
  HENGE_ASSIGN_OR_RETURN(const TabletWish wish, TabletWishOf(order, typed && placement == BucketPlacement::kSpread));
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
      return StateChange([=, name = order.name](const ClusterState& state) -> absl::StatusOr<ClusterState> {
        if (!typed) return IfQuorumsLast(state, CreateBucket(state, name, conflict, settings), name);
        BucketSettings placed = settings;
        const bool is_database = !cache && settings.redis_db.value_or(kNoRedisDb) != kNoRedisDb;
        HENGE_ASSIGN_OR_RETURN(placed.tablets, ChooseTablets(state, wish, is_database));
        if (cache) return IfCachesFit(state, CreateCache(state, name, placement, placed), cache_bytes_max);
        return CreateTypedBucket(state, name, placement, placed);
      });
    case BucketOrder::Action::kSet:
      return StateChange([=, name = order.name](const ClusterState& state) {
        return IfQuorumsLast(state, IfCachesFit(state, SetBucket(state, name, settings), cache_bytes_max), name);
      });
    case BucketOrder::Action::kDrop:
      return StateChange([name = order.name](const ClusterState& state) { return DropBucket(state, name); });
    case BucketOrder::Action::kAddKeyEvents:
      return AdditionOfKeyEvents(order.key_events);
  }
  return absl::InvalidArgumentError("unknown action: a bucket can be created, set or dropped");
}

}  // namespace

absl::StatusOr<StateChange> ChangeOf(const BucketOrder& order, uint64_t cache_bytes_max) {
  HENGE_ASSIGN_OR_RETURN(StateChange change, ChangeOfAction(order, cache_bytes_max));
  if (order.displaced.empty()) return change;
  if (order.displaced.size() > kDisplacedBucketsMax) {
    return absl::InvalidArgumentError("a bucket displaces at most two others: name those with its name and its number");
  }
  return StateChange(
      [change = std::move(change), ids = order.displaced](ClusterState state) -> absl::StatusOr<ClusterState> {
        for (const BucketId id : ids) HENGE_RETURN_IF_ERROR(DisplaceDatabase(id, &state));
        return change(state);
      });
}

}  // namespace henge
