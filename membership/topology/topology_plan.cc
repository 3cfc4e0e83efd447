#include "membership/topology/topology_plan.h"

#include <algorithm>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/replica_count.h"
#include "core/model/ring/shares.h"
#include "core/model/tablets/tablet_balance.h"
#include "membership/topology/move_steps.h"
#include "membership/topology/replica_change.h"
#include "membership/topology/zone_risk.h"

namespace henge {
namespace {

std::vector<Member> OwnersToBe(const ClusterState& state) {
  std::vector<Member> able;
  std::copy_if(state.members.begin(), state.members.end(), std::back_inserter(able),
               [](const Member& member) { return member.MayOwn(); });
  return able;
}

absl::Status CheckNothingMoves(const ClusterState& state) {
  if (state.moves.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      state.moves.size(), " partitions are still moving: wait for them, or turn them back with 'henge cluster abort'"));
}

absl::Status CheckCount(const ClusterState& state, const std::vector<Member>& able) {
  if (able.empty()) {
    return absl::FailedPreconditionError(
        "every member is leaving: somebody has to keep the data. Add a member first: 'henge cluster join' tells how");
  }
  std::vector<MemberId> leaving;
  for (const Member& member : state.members) {
    if (member.status == MemberStatus::kLeaving) leaving.push_back(member.id);
  }
  const size_t copies = std::min<size_t>(state.WantedReplicas(), able.size() + leaving.size());
  if (able.size() >= copies || leaving.empty()) return absl::OkStatus();
  const std::string fewer =
      state.level < kLevelOfReplicaChanges
          ? ""
          : absl::StrCat(". To keep fewer copies, run 'henge cluster replicas ", able.size(), "'");
  return absl::FailedPreconditionError(absl::StrCat("without ", state.NamesOf(leaving), " only ", able.size(), " of ",
                                                    copies,
                                                    " copies of each key would be left: add a member first ('henge "
                                                    "cluster join' tells how), or keep one with 'henge cluster stay ",
                                                    state.NameOf(leaving.front()), "'", fewer));
}

std::vector<MemberId> IdsOf(const std::vector<Member>& members) {
  std::vector<MemberId> ids;
  ids.reserve(members.size());
  for (const Member& member : members) ids.push_back(member.id);
  return ids;
}

ZoneRisk RiskOf(const ClusterState& state, const Assignment& owners) {
  ZoneRisk risk;
  if (std::ranges::all_of(state.members, [](const Member& member) { return member.zone.empty(); })) return risk;
  for (const PreferenceList& list : owners) risk.Add(state, list);
  return risk;
}

// Compares the spread over zones before and after. A plan that only `adds_missing` copies does no harm, wherever they
// go.
void JudgeZones(const ClusterState& state, const std::vector<Member>& able, bool adds_missing, TopologyPlan* plan) {
  const Shares shares = ComputeShares(able, plan->replicas);
  size_t fewer = 0, together = 0;
  for (size_t p = 0; p < plan->owners.size(); ++p) {
    const size_t zones = ZonesOf(state, plan->owners[p]);
    const bool gets_lower_n = plan->replicas < state.ReplicasOf(PartitionId(static_cast<uint16_t>(p)));
    const size_t zones_before = ZonesOf(state, state.owners[p]);
    fewer += zones < (gets_lower_n ? std::min<size_t>(zones_before, plan->replicas) : zones_before) ? 1 : 0;
    together += zones < plan->owners[p].size() ? 1 : 0;
  }
  if (fewer == 0 && together == 0) return;
  const ZoneRisk risk = RiskOf(state, plan->owners);
  const std::string failure = risk.Text().empty() ? "" : absl::StrCat(", and ", risk.Text());
  if (fewer > 0) {
    plan->broken_rules.push_back(absl::StrCat(
        fewer, " partitions would lie in fewer zones than now: ", shares.zone_count,
        shares.zone_count == 1 ? " zone is" : " zones are", " left for ", shares.replicas, " copies", failure));
  } else if (!adds_missing && risk.IsAbove(RiskOf(state, state.owners))) {
    plan->broken_rules.push_back(
        absl::StrCat("more partitions than now would depend on one zone: after this plan, ", risk.Text(),
                     ". Add members to the other zones or to a further one, or choose another number of copies"));
  } else {
    plan->unkept_rules.push_back(absl::StrCat(together, " partitions keep several copies in one zone: there are ",
                                              shares.zone_count, " zones for ", shares.replicas, " copies", failure));
  }
}

void CountMoves(const ClusterState& state, const std::vector<Member>& able, TopologyPlan* plan) {
  const Shares shares = ComputeShares(able, plan->replicas);
  const uint64_t copies = uint64_t{kPartitionCount} * static_cast<uint64_t>(shares.replicas);
  for (const Member& member : state.members) {
    TopologyPlan::OfMember row{.id = member.id};
    for (size_t p = 0; p < plan->owners.size(); ++p) {
      const bool before = IsListed(state.owners[p], member.id), after = IsListed(plan->owners[p], member.id);
      row.owned_before += before ? 1 : 0;
      row.owned_after += after ? 1 : 0;
      row.gains += after && !before ? 1 : 0;
      row.gives += before && !after ? 1 : 0;
    }
    const auto at =
        std::find_if(able.begin(), able.end(), [&member](const Member& other) { return other.id == member.id; });
    if (at != able.end()) {
      const auto quota = static_cast<uint64_t>(shares.quotas[static_cast<size_t>(at - able.begin())]);
      row.share_permille = static_cast<uint32_t>(quota * 1000 / copies);
    }
    plan->copies += row.gains;
    plan->members.push_back(row);
  }
}

// `owners`, with as many further members of the list `solved` as they lack for their N. Those of zones without a copy
// come first.
PreferenceList Complete(const ClusterState& state, PartitionId partition, const PreferenceList& solved) {
  const PreferenceList& owners = state.owners[partition.value()];
  const size_t size = std::min<size_t>(solved.size(), state.ReplicasOf(partition));
  if (owners.size() >= size) return owners;
  const bool all_stay =
      std::all_of(owners.begin(), owners.end(), [&solved](MemberId owner) { return IsListed(solved, owner); });
  if (all_stay && size == solved.size()) return solved;  // in the order that balances the first owners
  PreferenceList complete = owners;
  for (const bool any_zone : {false, true}) {
    for (MemberId member : solved) {
      if (complete.size() >= size || IsListed(complete, member)) continue;
      const size_t zones = ZonesOf(state, complete);
      complete.push_back(member);
      if (!any_zone && ZonesOf(state, complete) == zones) complete.pop_back();
    }
  }
  return complete;
}

// Whether the move of a partition from one list to the other waits for somebody. A new order alone moves nothing.
template <class Waits>
bool WaitsForAny(const PreferenceList& before, const PreferenceList& after, Waits waits) {
  return (std::any_of(before.begin(), before.end(), waits) || std::any_of(after.begin(), after.end(), waits)) &&
         !SameMembers(before, after);
}

// Takes the moves that would wait for an `absent` member out of `planned`. False if there are none.
bool LeaveAbsentOut(const ClusterState& state, const std::vector<MemberId>& absent, Assignment* planned) {
  bool any = false;
  for (size_t p = 0; p < planned->size(); ++p) {
    PreferenceList& next = (*planned)[p];
    if (!WaitsForAny(state.owners[p], next, [&absent](MemberId member) { return IsListed(absent, member); })) continue;
    next = state.owners[p];
    any = true;
  }
  return any;
}

// Finds the partitions that get the plan's N. False if some must do without it, because a member is `absent`.
bool FindResized(const ClusterState& state, const std::vector<MemberId>& absent, TopologyPlan* plan) {
  bool is_whole = true;
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    if (state.ReplicasOf(PartitionId(p)) == plan->replicas) continue;
    PreferenceList& next = plan->owners[p];
    const auto is_absent = [&absent](MemberId member) { return IsListed(absent, member); };
    if (std::ranges::any_of(state.owners[p], is_absent) || std::ranges::any_of(next, is_absent)) {
      next = state.owners[p];
      is_whole = false;
    } else {
      plan->resized.emplace_back(p);
    }
  }
  return is_whole;
}

uint32_t CountMovesOf(MemberId member, const ClusterState& state, const TopologyPlan& plan) {
  uint32_t moves = 0;
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    const bool is_resized = std::ranges::binary_search(plan.resized, PartitionId(p));
    const bool waits = WaitsForAny(state.owners[p], plan.owners[p], [member](MemberId one) { return one == member; });
    moves += waits || (is_resized && IsListed(state.owners[p], member)) ? 1 : 0;
  }
  return moves;
}

}  // namespace

size_t ZonesOf(const ClusterState& state, std::span<const MemberId> list) {
  std::set<std::string_view> named;
  size_t unnamed = 0;
  for (MemberId id : list) {
    const Member* member = state.FindMember(id);
    if (member == nullptr || member->zone.empty()) {
      ++unnamed;
    } else {
      named.insert(member->zone);
    }
  }
  return named.size() + unnamed;
}

bool DiffersOnlyBySplits(const ClusterState& earlier, const ClusterState& later) {
  const auto may_split = [](const Bucket& bucket) { return bucket.tablets.is_ranged(); };
  if (!later.moves.empty() || earlier.buckets.size() != later.buckets.size() ||
      std::ranges::none_of(later.buckets, may_split)) {
    return false;
  }
  ClusterState split = earlier;
  split.version = later.version;
  split.changes = later.changes;
  split.splits_paused = later.splits_paused;
  for (size_t i = 0; i < split.buckets.size(); ++i) split.buckets[i].tablets = later.buckets[i].tablets;
  return split == later;
}

absl::StatusOr<TopologyPlan> PlanTopology(const ClusterState& state, const std::vector<MemberId>& absent) {
  if (absl::Status settled = CheckNothingMoves(state); !settled.ok()) return settled;
  const std::vector<Member> able = OwnersToBe(state);
  if (absl::Status enough = CheckCount(state, able); !enough.ok()) return enough;
  if (absl::Status enough = CheckMembersForReplicas(state); !enough.ok()) return enough;
  TopologyPlan plan{.version = state.version, .replicas = state.WantedReplicas()};
  plan.owners = SolveAssignment(able, plan.replicas, state.owners);
  plan.basis = std::make_shared<const ClusterState>(state);
  plan.only_tablets =
      std::ranges::equal(plan.owners, state.owners, [](const PreferenceList& a, const PreferenceList& b) {
        return std::is_permutation(a.begin(), a.end(), b.begin(), b.end());
      });
  BalanceTablets(state, &plan.owners);
  const bool resizes_all = FindResized(state, absent, &plan);
  plan.only_tablets = plan.only_tablets && resizes_all && plan.resized.empty();
  plan.counts_new = !LeaveAbsentOut(state, absent, &plan.owners) && resizes_all;
  CountMoves(state, able, &plan);
  JudgeZones(state, able, /*adds_missing=*/false, &plan);
  JudgeCopies(state, &plan);
  return plan;
}

absl::StatusOr<TopologyPlan> PlanMissingCopies(const ClusterState& state, const std::vector<MemberId>& absent) {
  if (absl::Status settled = CheckNothingMoves(state); !settled.ok()) return settled;
  std::vector<Member> able = OwnersToBe(state);
  std::erase_if(able, [](const Member& member) { return member.is_new; });
  const size_t zones = ZonesOf(state, IdsOf(able));
  const auto is_absent = [&absent](MemberId member) { return IsListed(absent, member); };
  std::erase_if(able, [&is_absent](const Member& member) { return is_absent(member.id); });
  const bool zone_absent = ZonesOf(state, IdsOf(able)) < zones;
  TopologyPlan plan{
      .version = state.version, .owners = SolveAssignment(able, state.replicas, state.owners), .counts_new = false};
  plan.replicas = state.replicas;
  plan.basis = std::make_shared<const ClusterState>(state);
  BalanceTablets(state, &plan.owners);
  for (size_t p = 0; p < plan.owners.size(); ++p) {
    const PreferenceList& owners = state.owners[p];
    PreferenceList complete = Complete(state, PartitionId(static_cast<uint16_t>(p)), plan.owners[p]);
    const size_t zones_wanted = std::min(zones, ZonesOf(state, owners) + complete.size() - owners.size());
    const bool waits = std::any_of(owners.begin(), owners.end(), is_absent) ||
                       (zone_absent && ZonesOf(state, complete) < zones_wanted);
    if (waits) complete = owners;
    plan.owners[p] = std::move(complete);
  }
  CountMoves(state, able, &plan);
  JudgeZones(state, able, /*adds_missing=*/true, &plan);
  return plan;
}

uint64_t CopyBytes(const ClusterState& state, const Spaces& spaces) {
  struct Sum {
    uint64_t copies = 0;
    uint64_t bytes = 0;
  };
  Sum whole, partial;
  for (const auto& [member, space] : spaces) {
    const auto owned = std::count_if(state.owners.begin(), state.owners.end(),
                                     [id = member](const PreferenceList& list) { return IsListed(list, id); });
    if (owned == 0) continue;
    Sum& sum = space.rebuilds ? partial : whole;
    sum.copies += static_cast<uint64_t>(owned);
    uint64_t bytes = space.data_bytes;
    for (const auto& [partition, of_partition] : space.together) bytes -= std::min(bytes, of_partition);
    sum.bytes += bytes;
  }
  const Sum& known = whole.copies > 0 ? whole : partial;
  return known.copies == 0 ? 0 : known.bytes / known.copies;
}

void AddSpace(const ClusterState& state, const Spaces& spaces, TopologyPlan* plan) {
  const uint64_t usual_bytes = CopyBytes(state, spaces);
  std::map<PartitionId, uint64_t> together;
  for (const auto& [member, space] : spaces) {
    for (const auto& [partition, bytes] : space.together) together[partition] = std::max(together[partition], bytes);
  }
  uint64_t together_bytes = 0;  // that move
  for (TopologyPlan::OfMember& row : plan->members) {
    const auto space = spaces.find(row.id);
    if (space == spaces.end()) row.holds_up = CountMovesOf(row.id, state, *plan);
    row.gains_bytes = row.gains * usual_bytes;
    row.gives_bytes = row.gives * usual_bytes;
    uint64_t before = row.owned_before * usual_bytes;
    for (const auto& [partition, bytes] : together) {
      const bool has = IsListed(state.owners[partition.value()], row.id);
      const bool has_later = IsListed(plan->owners[partition.value()], row.id);
      before += has ? bytes : 0;
      row.gains_bytes += !has && has_later ? bytes : 0;
      row.gives_bytes += has && !has_later ? bytes : 0;
    }
    together_bytes += row.gains_bytes - row.gains * usual_bytes;
    if (space == spaces.end() || row.gains == 0) continue;
    uint64_t needed = row.gains_bytes;
    if (space->second.rebuilds) needed += before - std::min(before, space->second.data_bytes);
    if (needed <= space->second.room_bytes) continue;
    plan->broken_rules.push_back(absl::StrCat(state.NameOf(row.id), " would get about ", needed >> 20,
                                              " MiB and has room for ", space->second.room_bytes >> 20,
                                              " MiB: free space on its disk, or lower its weight"));
  }
  plan->copy_bytes = usual_bytes + together_bytes / std::max<uint32_t>(plan->copies, 1);
}

}  // namespace henge
