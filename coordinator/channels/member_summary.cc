#include "coordinator/channels/member_summary.h"

#include <algorithm>
#include <cmath>

#include "coordinator/census/key_census.h"

namespace henge {

std::optional<uint64_t> KeysOfDatabase(const ClusterSummary& summary, const Ring& ring, const Bucket& bucket) {
  std::map<MemberId, KeyTotals> held;
  for (const auto& [member, of_member] : summary) {
    const auto keys = std::ranges::find(of_member.keys, bucket.id, &MemberSummary::Keys::bucket);
    if (keys != of_member.keys.end()) held[member] = {keys->live, keys->live};
  }
  const uint64_t estimate = EstimateKeys(ring, bucket, held).value_or(KeyTotals()).live;
  if (estimate > 0) return estimate;
  const auto holds_none = [&held](MemberId owner) {
    const auto at = held.find(owner);
    return at != held.end() && at->second.live == 0;
  };
  // Below kLevelOfSharedClients a node can't ask other members for their counts, so one owner's count has to suffice.
  const bool asks_members = ring.state().level >= kLevelOfSharedClients;
  for (size_t i = 0; i < bucket.tablets.size(); ++i) {
    const auto owners = ring.Owners(bucket.tablets[i].partition);
    const auto needed = asks_members ? std::ssize(owners) / 2 + 1 : 1;
    if (std::ranges::count_if(owners, holds_none) < needed) return 0;
  }
  return std::nullopt;
}

ExpiringKeys ExpiringKeysOfDatabase(const ClusterSummary& summary, BucketId bucket, uint64_t keys) {
  ExpiringKeys expiring;
  double copies = 0;
  for (const auto& [member, of_member] : summary) {
    for (size_t i = 0; i < std::min(of_member.keys.size(), of_member.expiries.of_keys.size()); ++i) {
      if (of_member.keys[i].bucket != bucket) continue;
      copies += static_cast<double>(of_member.keys[i].live);
      expiring.Add(of_member.expiries.of_keys[i]);
    }
  }
  const double share = std::min(static_cast<double>(expiring.count) / std::max(copies, 1.0), 1.0);
  expiring.count = static_cast<uint64_t>(std::llround(share * static_cast<double>(keys)));
  return expiring.count == 0 ? ExpiringKeys() : expiring;
}

}  // namespace henge
