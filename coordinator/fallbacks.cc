#include "coordinator/fallbacks.h"

#include <algorithm>
#include <vector>

namespace henge {

FallbackList FallbacksToAsk(const CoordinatorCore& core, PartitionId partition) {
  const std::vector<MemberId> in_order = core.ring->Fallbacks(partition);
  FallbackList list;
  for (MemberId member : in_order) {
    if (member != core.options.self) list.push_back(member);
  }
  const auto is_well = [&](MemberId member) { return core.StandingOf(member) == Standing::kWell; };
  const auto others = std::stable_partition(list.begin(), list.end(), is_well);
  std::stable_sort(others, list.end(), [&](MemberId a, MemberId b) { return core.StandingOf(a) < core.StandingOf(b); });
  return list;
}

std::optional<MemberId> NextCoordinator(const CoordinatorCore& core, PartitionId partition, const AttemptBook& tried) {
  for (MemberId member : core.ring->Fallbacks(partition)) {
    if (tried.Has(member)) continue;
    if (member == core.options.self || core.StandingOf(member) == Standing::kWell) return member;
  }
  return std::nullopt;
}

MemberId MissingOwner(const CoordinatorCore& core, PartitionId partition) {
  const std::span<const MemberId> owners = core.ring->Owners(partition);
  return *std::max_element(owners.begin(), owners.end(),
                           [&](MemberId a, MemberId b) { return core.StandingOf(a) < core.StandingOf(b); });
}

bool LeavesToOtherOwners(const CoordinatorCore& core, const ClientRequest& request, const CheckedRequest& checked,
                         MonotonicTime now) {
  // The other owners may hang. An SDK needs this long to give up two of them and to come back.
  constexpr Duration kTimeToAskOthers = std::chrono::seconds(2);
  if (!checked.wants_majority || checked.strict || core.AllWell()) return false;
  if (!request.if_unchanged && checked.deadline - now < kTimeToAskOthers) return false;
  const auto is_in_reach = [&core](MemberId owner) { return core.StandingOf(owner) < Standing::kSilent; };
  const int needed = request.if_unchanged ? checked.majority : std::min(checked.majority, checked.quorum);
  return std::ranges::count_if(core.ring->Owners(checked.key.partition), is_in_reach) < needed;
}

}  // namespace henge
