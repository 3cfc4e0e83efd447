#include "tools/cli/common/giving_way.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/databases.h"
#include "tools/cli/common/cluster_view.h"

namespace henge::cli {

absl::StatusOr<std::map<uint32_t, KeysOfBucket>> CountKeys(Context& context, const ClusterState& state) {
  std::map<uint32_t, KeysOfBucket> keys;
  for (const MemberAnswer& answer : AskMembers(state, context.ForAdmin())) {
    if (answer.member->status == MemberStatus::kRemoved) continue;
    if (!answer.status.ok()) {
      return absl::UnavailableError(absl::StrCat(
          answer.member->name, " doesn't answer, so that nobody knows whether the ",
          "cluster holds data: start it, or remove it from the cluster (", answer.status.status().message(), ")"));
    }
    for (const BucketKeysView& bucket : answer.status->keys) {
      KeysOfBucket& most = keys[bucket.bucket];
      most.live = std::max(most.live, bucket.live);
      most.records = std::max(most.records, bucket.records);
      most.estimated |= bucket.estimated;
    }
  }
  return keys;
}

bool IsAsOfFirstUse(const Bucket& bucket) {
  if (!bucket.redis_db.has_value()) return false;
  ClusterState without;
  without.level = kLevelOfTerms;
  without.next_bucket_id = bucket.id;
  without.key_events = bucket.key_events;
  const absl::StatusOr<ClusterState> with = CreateDatabase(without, *bucket.redis_db);
  return with.ok() && with->buckets.back() == bucket;
}

absl::StatusOr<std::vector<uint32_t>> BucketsGivingWay(Context& context, const ClusterState& state,
                                                       const std::string& name, std::optional<int> number) {
  std::vector<uint32_t> ids;
  for (const Bucket& bucket : state.buckets) {
    if ((bucket.name == name || bucket.redis_db == number) && IsAsOfFirstUse(bucket)) ids.push_back(bucket.id.value());
  }
  if (ids.empty()) return ids;
  HENGE_ASSIGN_OR_RETURN(auto keys, CountKeys(context, state));
  std::erase_if(ids, [&keys](uint32_t id) { return !keys[id].none_live(); });
  return ids;
}

const Bucket* KeeperOfNumber(const ClusterState& state, const std::string& name, std::optional<int> number,
                             const std::vector<uint32_t>& giving_way) {
  const Bucket* other = number.has_value() ? FindDatabase(state, *number) : nullptr;
  if (other == nullptr || other->name == name || std::ranges::count(giving_way, other->id.value()) > 0) return nullptr;
  return other;
}

}  // namespace henge::cli
