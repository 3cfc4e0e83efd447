#include "coordinator/channels/member_summary.h"

#include <algorithm>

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
  // While a node can ask no other member, its own copy has to suffice.
  const bool asks_members = ring.state().level >= kLevelOfSharedClients;
  for (size_t i = 0; i < bucket.tablets.size(); ++i) {
    const auto owners = ring.Owners(bucket.tablets[i].partition);
    const auto needed = asks_members ? std::ssize(owners) / 2 + 1 : 1;
    if (std::ranges::count_if(owners, holds_none) < needed) return 0;
  }
  return std::nullopt;
}

}  // namespace henge
