#include "membership/topology/topology_changes.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/model/ring/cluster_health.h"
#include "core/model/ring/replica_count.h"
#include "membership/model/agreement/votes.h"

namespace henge {
namespace {

// The member `name` in `state`, to be changed.
absl::StatusOr<Member*> FindToChange(ClusterState* state, const std::string& name) {
  if (state->version <= StateVersion(1)) {
    return absl::FailedPreconditionError(
        "the members have not all met yet since the cluster's first start: start them all, then try again");
  }
  const auto found = std::find_if(state->members.begin(), state->members.end(),
                                  [&name](const Member& member) { return member.name == name; });
  if (found != state->members.end()) return &*found;
  return absl::NotFoundError(
      absl::StrCat("no member is named ", name, "; the members are ", state->NamesOf(state->MemberIds())));
}

absl::Status CheckSettings(const std::string& name, const MemberSettings& settings) {
  if (!settings.weight.has_value() && !settings.zone.has_value()) {
    return absl::InvalidArgumentError("nothing to change: give a weight or a zone");
  }
  if (settings.weight.has_value() && (*settings.weight == 0 || *settings.weight > kWeightMax)) {
    return absl::InvalidArgumentError(
        absl::StrCat("a weight of ", *settings.weight, " is not possible: it must be 1 to ", kWeightMax,
                     ". To take all data from ", name, ", let it leave: 'henge cluster leave ", name, "'"));
  }
  if (settings.zone.has_value() && settings.zone->size() > kZoneBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the zone's name is ", settings.zone->size(), " bytes long, the limit is ", kZoneBytesMax));
  }
  return absl::OkStatus();
}

// Whether all members that hold the partition before the move also hold it after the move.
bool OnlyAddsCopies(const PreferenceList& owners, const PartitionMove& move) {
  const bool switched = move.step >= MoveStep::kSwitched;
  const PreferenceList& before = switched ? move.others : owners;
  const PreferenceList& after = switched ? owners : move.others;
  return std::all_of(before.begin(), before.end(), [&after](MemberId member) { return IsListed(after, member); });
}

absl::Status NothingTurnsBack(const ClusterState& state) {
  if (!state.moves.empty()) {
    return absl::FailedPreconditionError("every move turns back already, or is at its end");
  }
  for (const Member& member : state.members) {
    if (member.status != MemberStatus::kLeaving || OwnsNothing(state, member.id)) continue;
    return absl::FailedPreconditionError(absl::StrCat("no partition moves. To keep ", member.name,
                                                      ", which is to leave, run 'henge cluster stay ", member.name,
                                                      "'"));
  }
  return absl::FailedPreconditionError("no partition moves");
}

}  // namespace

StateChange SetMember(std::string name, MemberSettings settings) {
  return [name = std::move(name),
          settings = std::move(settings)](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    HENGE_RETURN_IF_ERROR(CheckSettings(name, settings));
    ClusterState next = state;
    HENGE_ASSIGN_OR_RETURN(Member* const member, FindToChange(&next, name));
    if (settings.weight.has_value()) member->weight = *settings.weight;
    if (settings.zone.has_value()) member->zone = *settings.zone;
    return next;
  };
}

StateChange LetLeave(std::string name) {
  return [name = std::move(name)](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    ClusterState next = state;
    HENGE_ASSIGN_OR_RETURN(Member* const member, FindToChange(&next, name));
    if (member->status == MemberStatus::kLeaving || member->status == MemberStatus::kRemoved) {
      return absl::FailedPreconditionError(
          absl::StrCat(name, " is leaving already: 'henge cluster plan' shows what is left to do"));
    }
    member->status = MemberStatus::kLeaving;
    const bool any_stays = std::any_of(next.members.begin(), next.members.end(),
                                       [](const Member& other) { return other.status == MemberStatus::kMember; });
    if (!any_stays) {
      return absl::FailedPreconditionError(absl::StrCat(name,
                                                        " is the only member that stays, and has to keep the data: add "
                                                        "another one first. 'henge cluster join' tells how"));
    }
    return next;
  };
}

StateChange LetStay(std::string name) {
  return [name = std::move(name)](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    ClusterState next = state;
    HENGE_ASSIGN_OR_RETURN(Member* const member, FindToChange(&next, name));
    if (member->status != MemberStatus::kLeaving) {
      return absl::FailedPreconditionError(absl::StrCat(name, " is not leaving"));
    }
    // A newcomer may have been told to leave before anybody had reached it. If it had settled in, it soon does so
    // again.
    const bool newcomer = !member->votes && OwnsNothing(state, member->id);
    member->status = newcomer ? MemberStatus::kJoining : MemberStatus::kMember;
    return next;
  };
}

StateChange CommitPlan(TopologyPlan plan, bool force) {
  return [plan = std::make_shared<const TopologyPlan>(std::move(plan)),
          force](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    if (state.version != plan->version && (plan->basis == nullptr || !DiffersOnlyBySplits(*plan->basis, state))) {
      return absl::AbortedError(absl::StrCat("the plan was made from version ", plan->version.value(),
                                             " of the cluster state, which is at ", state.version.value(),
                                             " now: nothing was changed. Look at 'henge cluster plan' again"));
    }
    const auto counts_in = [&plan](const Member& member) {
      return plan->counts_new && member.is_new && member.MayOwn();
    };
    if (plan->owners == state.owners && plan->resized.empty() &&
        std::none_of(state.members.begin(), state.members.end(), counts_in)) {
      return absl::FailedPreconditionError("the data lies where it should: nothing moves");
    }
    if (!plan->broken_rules.empty() && !force) {
      return absl::FailedPreconditionError(
          absl::StrCat(absl::StrJoin(plan->broken_rules, "; "), ". Nothing was changed: fix that, or add --force"));
    }
    ClusterState next = state;
    for (Member& member : next.members) member.is_new = member.is_new && !counts_in(member);
    for (size_t p = 0; p < plan->owners.size(); ++p) {
      const PreferenceList& owners = plan->owners[p];
      if (owners == state.owners[p]) continue;
      if (SameMembers(owners, state.owners[p])) {
        next.owners[p] = owners;  // another order moves no data
      } else {
        next.moves[PartitionId(static_cast<uint16_t>(p))].others = owners;
      }
    }
    // A list that has lost members may keep the others, but its quorum gets smaller only by a move (P59).
    for (const PartitionId partition : plan->resized) {
      next.owners[partition.value()] = state.owners[partition.value()];
      next.moves[partition] = {.others = plan->owners[partition.value()], .replicas = plan->replicas};
    }
    SettleReplicas(&next);
    // The plan may leave out missing copies that need an absent member.
    next.copies_lost = state.copies_lost && !plan->counts_new && CountShortOfCopies(next) > 0;
    return next;
  };
}

StateChange TakeSteps(std::vector<ReadyMove> ready) {
  return [ready = std::move(ready)](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    ClusterState next = state;
    const StateVersion version(state.version.value() + 1);
    bool any = false;
    for (const ReadyMove& one : ready) {
      PartitionLayout layout = LayoutOf(state, one.partition);
      if (!layout.move.has_value() || layout.move->step != one.step || layout.epoch != one.epoch) continue;
      if (layout.move->paused) continue;
      TakeStep(&layout, version);
      SetLayout(&next, one.partition, std::move(layout));
      any = true;
    }
    SettleReplicas(&next);
    if (any) return next;
    return absl::AbortedError("the moves have gone on without this node");
  };
}

bool OwnsNothing(const ClusterState& state, MemberId member) {
  const auto names = [member](const PreferenceList& list) { return IsListed(list, member); };
  return std::none_of(state.owners.begin(), state.owners.end(), names) &&
         std::none_of(state.moves.begin(), state.moves.end(),
                      [&](const auto& one) { return names(one.second.others); });
}

StateChange RemoveMembers(std::vector<MemberId> members, StateVersion seen) {
  return [members = std::move(members), seen](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    if (state.version != seen) return absl::AbortedError("the cluster state has changed since the members reported");
    ClusterState next = state;
    bool any = false;
    for (Member& member : next.members) {
      const bool named = IsListed(members, member.id);
      if (!named || member.status != MemberStatus::kLeaving || !OwnsNothing(state, member.id)) continue;
      member.status = MemberStatus::kRemoved;
      any = true;
    }
    if (any) return next;
    return absl::AbortedError("no member is ready to go any more");
  };
}

StateChange ForgetMembers(std::vector<MemberId> members) {
  return [members = std::move(members)](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    ClusterState next = state;
    const auto gone = std::erase_if(next.members, [&](const Member& member) {
      const bool named = IsListed(members, member.id);
      if (!named || member.status != MemberStatus::kRemoved) return false;
      next.removed_max = std::max(next.removed_max, member.id);
      return true;
    });
    if (next.Voters().empty()) return absl::AbortedError("the members that stay have no vote yet");
    if (gone > 0) {
      DropEvenVote(&next);
      return next;
    }
    return absl::AbortedError("the removed members are gone already");
  };
}

StateChange TurnMovesBack() {
  return [](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    ClusterState next = state;
    const StateVersion version(state.version.value() + 1);
    // Release 0.1 takes the mark for a pause that never ends. It may also have left such a pause.
    const bool marks = state.level > kLevelFirst;
    bool any = false;
    bool only_copies = true;
    for (const auto& [partition, move] : state.moves) {
      PartitionLayout layout = LayoutOf(state, partition);
      if ((marks && move.turned_back) || !TurnBack(&layout, version)) continue;
      only_copies = only_copies && OnlyAddsCopies(state.owners[partition.value()], move);
      if (layout.move.has_value()) layout.move->turned_back = marks && layout.move->step == MoveStep::kSwitched;
      SetLayout(&next, partition, std::move(layout));
      any = true;
    }
    SettleReplicas(&next);
    // The operator doesn't want the missing copies, so the members don't make them again.
    next.copies_lost = next.copies_lost && !only_copies;
    // Nor does the operator want a new member to have the part of its share that it was getting.
    for (Member& member : next.members) member.is_new = member.is_new && OwnsNothing(state, member.id);
    if (any) return next;
    return NothingTurnsBack(state);
  };
}

StateChange PauseMoves(bool paused) {
  return [paused](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    ClusterState next = state;
    bool any = false;
    for (auto& [partition, move] : next.moves) {
      if (move.step >= MoveStep::kSwitched || move.paused == paused) continue;
      move.paused = paused;
      any = true;
    }
    if (any) return next;
    return absl::FailedPreconditionError(paused ? "no move can be paused: none has copies left to make"
                                                : "no move is paused");
  };
}

}  // namespace henge
