#include "membership/topology/lost_member.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/cluster_health.h"
#include "core/model/ring/replica_count.h"
#include "membership/model/agreement/votes.h"
#include "membership/topology/topology_changes.h"
#include "membership/topology/zone_risk.h"

namespace henge {
namespace {

// The sizes are estimates, so a disk with room for this part of the data may replace another one. If it fills up, only
// the last moves wait.
constexpr uint64_t kRoomNeededPercent = 90;

absl::StatusOr<const Member*> FindNamed(const ClusterState& state, const std::string& name) {
  if (const Member* member = state.FindMemberByName(name); member != nullptr) return member;
  return absl::NotFoundError(
      absl::StrCat("no member is named ", name, "; the members are ", state.NamesOf(state.MemberIds())));
}

// `rest` is the state without the member `lost`.
absl::Status NobodyInherits(const ClusterState& rest, const std::string& lost) {
  const auto leaver = std::find_if(rest.members.begin(), rest.members.end(),
                                   [](const Member& m) { return m.status == MemberStatus::kLeaving; });
  const std::string advice = leaver == rest.members.end()
                                 ? "add another one first. 'henge cluster join' tells how"
                                 : absl::StrCat(
                                       "first keep one of those that are to leave, for example with "
                                       "'henge cluster stay ",
                                       leaver->name, "'");
  return absl::FailedPreconditionError(absl::StrCat(lost, " is the only member that may own data: ", advice));
}

// Takes `lost` out of both lists of a partition. `heirs` become the owners if nobody else has a copy.
void Strike(PartitionLayout* layout, MemberId lost, const PreferenceList& heirs, StateVersion next) {
  const bool other = layout->move.has_value() && IsListed(layout->move->others, lost);
  if (!IsListed(layout->owners, lost) && !other) return;
  const auto is_lost = [lost](MemberId member) { return member == lost; };
  EraseIf(&layout->owners, is_lost);
  if (layout->move.has_value()) {
    PreferenceList& others = layout->move->others;
    EraseIf(&others, is_lost);
    // Until they begin to give them up, the former owners have whole copies: the move turns back if that keeps more.
    const bool back = layout->move->step == MoveStep::kSwitched && others.size() > layout->owners.size() &&
                      layout->owners.size() < layout->replicas;
    if (back || layout->owners.empty()) SwapLists(layout);
    // The move goes on for those that are still in one list only, and towards another N if its list has all members.
    const bool resizes = layout->move->step < MoveStep::kSwitched && layout->move->replicas != 0 &&
                         others.size() == layout->move->replicas;
    const bool ends = !resizes && std::all_of(others.begin(), others.end(),
                                              [layout](MemberId member) { return IsListed(layout->owners, member); });
    if (ends) layout->move.reset();
  }
  if (layout->owners.empty()) layout->owners = heirs;
  if (layout->move.has_value()) layout->move->before = layout->epoch;
  layout->epoch = LayoutEpoch(next.value());
}

// Plans to give `heir` the partitions that `old` has in `state`, or was to get. `next` already goes without `old`.
void HandOver(const ClusterState& state, MemberId old, MemberId heir, ClusterState* next) {
  for (size_t p = 0; p < state.owners.size(); ++p) {
    const PartitionId partition(static_cast<uint16_t>(p));
    const auto move = state.moves.find(partition);
    const bool moves = move != state.moves.end();
    // A move that has begun takes no new member. The next plan makes the copy that it lacks.
    if (moves && move->second.step != MoveStep::kPlanned) continue;
    PreferenceList owners = moves ? move->second.others : state.owners[p];
    if (!IsListed(owners, old) || next->owners[p] == PreferenceList{heir}) continue;
    std::replace(owners.begin(), owners.end(), old, heir);
    PartitionMove& planned = next->moves[partition];
    planned.others = std::move(owners);
    planned.paused = moves && move->second.paused;
    // The loss may have left the owners with the other list, and its N.
    const uint32_t replicas = ReplicasAfterMoves(state, partition);
    planned.replicas = replicas == next->ReplicasOf(partition) ? 0 : replicas;
  }
  SettleReplicas(next);
}

// Whether each partition that `old` has, or was to get, lies in as many zones with `heir` in its place, and depends on
// no zone more than now.
absl::Status CheckZonesOfHeir(const ClusterState& state, const Member& old, const Member& heir, bool lost) {
  if (heir.zone.empty() || heir.zone == old.zone) return absl::OkStatus();
  size_t fewer = 0;
  ZoneRisk before;
  ZoneRisk after;
  for (size_t p = 0; p < state.owners.size(); ++p) {
    const auto move = state.moves.find(PartitionId(static_cast<uint16_t>(p)));
    if (move != state.moves.end() && move->second.step != MoveStep::kPlanned) continue;
    PreferenceList owners = move != state.moves.end() ? move->second.others : state.owners[p];
    const size_t zones = ZonesOf(state, owners);
    before.Add(state, owners);
    std::replace(owners.begin(), owners.end(), old.id, heir.id);
    after.Add(state, owners);
    fewer += ZonesOf(state, owners) < zones ? 1 : 0;
  }
  if (fewer == 0 && !after.IsAbove(before)) return absl::OkStatus();
  const std::string harm =
      fewer > 0 ? absl::StrCat(fewer, " partitions would have several copies in zone ", heir.zone) : after.Text();
  return absl::FailedPreconditionError(absl::StrCat(
      "with ", heir.name, " in the place of ", old.name, ", ", harm, ". Nothing was changed: take a member in ",
      old.zone.empty() ? "a zone of its own" : absl::StrCat("zone ", old.zone), ". Or let all members share the data: ",
      "'henge cluster ", lost ? absl::StrCat("remove ", old.name, " --force") : absl::StrCat("leave ", old.name),
      "', then 'henge cluster plan'. That plan keeps the copies apart while there are enough zones. If it would lose a "
      "zone, its commit needs --force"));
}

// Estimates the size of a member's partitions from the reports of the other owners.
uint64_t BytesOwnedBy(MemberId member, const ClusterState& state, const Spaces& spaces) {
  std::map<PartitionId, uint64_t> told;
  for (const auto& [other, space] : spaces) {
    for (const auto& [partition, bytes] : space.together) {
      if (IsListed(state.owners[partition.value()], member)) told[partition] = std::max(told[partition], bytes);
    }
  }
  uint64_t sum = LossOf(state, member).owned * CopyBytes(state, spaces);
  for (const auto& [partition, bytes] : told) sum += bytes;
  return sum;
}

}  // namespace

MemberLoss LossOf(const ClusterState& state, MemberId member) {
  MemberLoss loss;
  for (const PreferenceList& owners : state.owners) {
    if (!IsListed(owners, member)) continue;
    ++loss.owned;
    loss.only_copy += owners.size() == 1 ? 1 : 0;
  }
  return loss;
}

std::string LossText(const ClusterState& state, const Member& member) {
  const MemberLoss loss = LossOf(state, member.id);
  const std::string last =
      loss.only_copy == 0 ? ""
                          : absl::StrCat(". ", loss.only_copy, " of them have no other copy: their data would be lost");
  return absl::StrCat(member.name, " owns ", loss.owned, " partitions, which would have one copy less", last,
                      ". Writes that only ", member.name, " holds would be lost");
}

absl::Status CheckLost(const ClusterState& state, const std::string& name, bool answers, bool force) {
  const Member* const member = state.FindMemberByName(name);
  if (member == nullptr) return absl::OkStatus();
  if (answers) {
    return absl::FailedPreconditionError(absl::StrCat(name,
                                                      " answers, so it can hand over its data: 'henge cluster leave ",
                                                      name, "'. If it must go at once, stop its process first"));
  }
  if (force) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(LossText(state, *member), ". Nothing was changed: start ", name,
                                                    " again or, if it is lost for good, add --force"));
}

StateChange RemoveLost(std::string name) {
  return [name = std::move(name)](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    HENGE_ASSIGN_OR_RETURN(const Member* const member, FindNamed(state, name));
    const MemberId lost = member->id;
    ClusterState next = state;
    next.sites.NoteLoss();
    if (member->store != StoreId()) next.lost_stores.push_back(member->store);
    if (next.lost_stores.size() > kLostStoresMax) next.lost_stores.erase(next.lost_stores.begin());
    std::erase_if(next.members, [lost](const Member& m) { return m.id == lost; });
    const auto heir =
        std::find_if(next.members.begin(), next.members.end(), [](const Member& m) { return m.MayOwn(); });
    if (heir == next.members.end()) return NobodyInherits(next, name);
    if (next.Voters().empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          name, " is the only member that votes, so the others can't remove it: see 'henge cluster recover'"));
    }
    next.removed_max = std::max(next.removed_max, lost);
    if (next.level > kLevelFirst && !OwnsNothing(state, lost)) next.copies_lost = true;
    const StateVersion version(state.version.value() + 1);
    for (size_t p = 0; p < state.owners.size(); ++p) {
      const PartitionId partition(static_cast<uint16_t>(p));
      PartitionLayout layout = LayoutOf(state, partition);
      Strike(&layout, lost, {heir->id}, version);
      SetLayout(&next, partition, std::move(layout));
    }
    SettleReplicas(&next);
    DropEvenVote(&next);
    return next;
  };
}

absl::Status CheckRoomToReplace(const ClusterState& state, const Spaces& spaces, const std::string& old,
                                const std::string& next) {
  const Member* const before = state.FindMemberByName(old);
  const Member* const heir = state.FindMemberByName(next);
  if (before == nullptr || heir == nullptr || !spaces.contains(heir->id)) return absl::OkStatus();
  const auto told = spaces.find(before->id);
  const bool has_all = told != spaces.end() && !told->second.rebuilds;
  const uint64_t needed = has_all ? told->second.data_bytes : BytesOwnedBy(before->id, state, spaces);
  const uint64_t room = spaces.at(heir->id).room_bytes;
  if (needed / 100 * kRoomNeededPercent <= room) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(next, " would get about ", needed >> 20, " MiB and has room for ", room >> 20,
                   " MiB. Nothing was changed: free space on its disk, or take a member with more. Or let all members "
                   "share the data: 'henge cluster ",
                   told != spaces.end() ? absl::StrCat("leave ", old) : absl::StrCat("remove ", old, " --force"),
                   "', then 'henge cluster plan'"));
}

StateChange ReplaceMember(std::string old, std::string next_name, bool lost) {
  return [old = std::move(old), next_name = std::move(next_name),
          lost](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    HENGE_ASSIGN_OR_RETURN(const Member* const before, FindNamed(state, old));
    HENGE_ASSIGN_OR_RETURN(const Member* const heir, FindNamed(state, next_name));
    if (!lost && !state.moves.empty()) {
      return absl::FailedPreconditionError(
          "partitions are still moving: wait for them, or turn them back with 'henge cluster abort'");
    }
    if (!heir->MayOwn() || !OwnsNothing(state, heir->id) || heir == before) {
      return absl::FailedPreconditionError(absl::StrCat(
          next_name,
          " can't take over: that must be a new member, which owns nothing yet. Start one with henged --join"));
    }
    HENGE_RETURN_IF_ERROR(CheckZonesOfHeir(state, *before, *heir, lost));
    ClusterState next = state;
    if (lost) {
      HENGE_ASSIGN_OR_RETURN(next, RemoveLost(old)(state));
    } else if (before->status != MemberStatus::kRemoved) {
      next.FindMember(before->id)->status = MemberStatus::kLeaving;
    }
    HandOver(state, before->id, heir->id, &next);
    next.copies_lost = next.copies_lost && CountShortOfCopies(next) > 0;
    Member* const taking = next.FindMember(heir->id);
    taking->weight = before->weight;
    // If there was nothing to take over, it still waits for the plan that gives it its share.
    taking->is_new = taking->is_new && OwnsNothing(next, heir->id);
    if (taking->zone.empty()) taking->zone = before->zone;
    return next;
  };
}

}  // namespace henge
