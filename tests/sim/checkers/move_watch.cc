#include "tests/sim/checkers/move_watch.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "membership/topology/move_steps.h"

namespace henge::sim {
namespace {

std::set<MemberId> SetOf(const PreferenceList& owners) { return {owners.begin(), owners.end()}; }

// The layout without the members that an operator has removed by force: with them went their copies.
PartitionLayout WithoutLost(PartitionLayout layout, const ClusterState& now) {
  const auto is_lost = [&now](MemberId member) { return now.FindMember(member) == nullptr; };
  EraseIf(&layout.owners, is_lost);
  if (layout.move.has_value()) EraseIf(&layout.move->others, is_lost);
  return layout;
}

// Whether a loss may end the move so: the former owners keep the partition, and the new ones that are left are among
// them.
bool EndsByLoss(const PartitionLayout& before, const PartitionLayout& now) {
  const std::set<MemberId> owners = SetOf(now.owners), were = SetOf(before.owners);
  return before.move.has_value() && !now.move.has_value() && before.move->step == MoveStep::kSwitched &&
         now.owners == before.move->others && std::includes(owners.begin(), owners.end(), were.begin(), were.end());
}

// Whether the owners of a partition may change so. Another order moves no data. `lost`: one of the members was removed
// by force, and is in neither layout.
bool MayFollow(const PartitionLayout& before, const PartitionLayout& now, bool lost) {
  if (SetOf(before.owners) == SetOf(now.owners) || (lost && EndsByLoss(before, now))) return true;
  const bool lists_changed_places = before.move.has_value() && now.move.has_value() &&
                                    now.owners == before.move->others && now.move->others == before.owners &&
                                    now.move->step == MoveStep::kSwitched;
  return lists_changed_places && (before.move->step == MoveStep::kCopying || before.move->step == MoveStep::kSwitched);
}

// Whether `owners` names distinct members, none of which was removed.
bool IsSound(const ClusterState& state, const PreferenceList& owners) {
  return SetOf(owners).size() == owners.size() && std::all_of(owners.begin(), owners.end(), [&state](MemberId id) {
           const Member* member = state.FindMember(id);
           return member != nullptr && member->status != MemberStatus::kRemoved;
         });
}

}  // namespace

void MoveWatch::OnVersion(const Ring& before, const Ring& now) {
  if (before.state().owners != now.state().owners || before.state().moves != now.state().moves) CheckLists(before, now);
  CheckReplicas(before, now);
  for (const RecordKey& key : keys_()) CheckKey(key, before, now);
}

void MoveWatch::CheckLists(const Ring& before, const Ring& now) {
  for (size_t p = 0; p < now.state().owners.size(); ++p) {
    if (before.state().owners[p] == now.state().owners[p] && before.state().epochs[p] == now.state().epochs[p])
      continue;
    const PartitionId partition(static_cast<uint16_t>(p));
    const PartitionLayout whole = LayoutOf(before.state(), partition);
    const PartitionLayout was = WithoutLost(whole, now.state());
    const PartitionLayout is = LayoutOf(now.state(), partition);
    const bool sound =
        IsSound(now.state(), is.owners) && (!is.move.has_value() || IsSound(now.state(), is.move->others));
    if (sound && MayFollow(was, is, was != whole) && was.epoch <= is.epoch) continue;
    violations_.push_back({"I13", absl::StrCat("partition ", p, " has other owners in version ", now.version().value(),
                                               " than the version before it allows")});
    return;
  }
}

// A partition gets another N only with the other list of its move. That must be complete, unless all owners are lost.
void MoveWatch::CheckReplicas(const Ring& before, const Ring& now) {
  const ClusterState& was = before.state();
  const ClusterState& is = now.state();
  if (was.replicas == is.replicas && was.partition_replicas == is.partition_replicas) return;
  bool rises = false;
  bool falls = false;
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    const PartitionId partition(p);
    const uint32_t replicas = is.ReplicasOf(partition);
    if (was.ReplicasOf(partition) == replicas) continue;
    (replicas > was.ReplicasOf(partition) ? rises : falls) = true;
    const PartitionMove* const move = before.MoveOf(partition);
    const bool is_lost = WithoutLost(LayoutOf(was, partition), is).owners.empty();
    if (move != nullptr && move->replicas == replicas &&
        (is_lost || move->step == MoveStep::kCopying || move->step == MoveStep::kSwitched)) {
      continue;
    }
    violations_.push_back({"I13", absl::StrCat("partition ", p, " has N = ", replicas, " in version ",
                                               now.version().value(), " without a move that leads there")});
    return;
  }
  raised_ += rises ? 1 : 0;
  lowered_ += falls ? 1 : 0;
}

void MoveWatch::CheckKey(const RecordKey& key, const Ring& before, const Ring& now) {
  const PartitionMove* move = now.MoveOf(key.partition);
  if (move == nullptr || before.Epoch(key.partition) == now.Epoch(key.partition)) return;
  if (move->step == MoveStep::kCopying) {
    ToCopy& to_copy = to_copy_[key.key] = {.lost_disks = monitor_.lost_disks()};
    for (MemberId owner : now.Owners(key.partition)) {
      to_copy.held_by[owner] = monitor_.DurableAt(static_cast<int>(owner.value()), key.key);
      to_copy.held.Join(to_copy.held_by[owner]);
    }
  }
  const auto copied = to_copy_.find(key.key);
  if (move->step != MoveStep::kSwitched || copied == to_copy_.end()) return;
  if (copied->second.held.empty() || copied->second.lost_disks != monitor_.lost_disks()) return;
  for (MemberId owner : now.Owners(key.partition)) {
    const bool has_gathered = before.Gathers(key.partition, owner);
    if (before.IsOwner(key.partition, owner) && !has_gathered) continue;
    ++checked_;
    const VersionVector& held = copied->second.held;
    const auto former = copied->second.held_by.find(owner);
    const VersionVector& wanted = has_gathered || former == copied->second.held_by.end() ? held : former->second;
    if (monitor_.Holds(static_cast<int>(owner.value()), key, wanted) || !StillHeld(key, before, held)) continue;
    violations_.push_back(
        {"I14", absl::StrCat("reads of ", key.key, " count from node ", owner.value(), " in version ",
                             now.version().value(), ", which lacks a part of what the former owners held")});
  }
}

// A round of reaping that was ending when the move began may have shortened the version vectors since (P40).
bool MoveWatch::StillHeld(const RecordKey& key, const Ring& ring, const VersionVector& held) const {
  VersionVector now = monitor_.ReapedOf(key.key).vv();
  for (MemberId owner : ring.Owners(key.partition)) now.Join(monitor_.ImageAt(static_cast<int>(owner.value()), key));
  return now.Covers(held);
}

}  // namespace henge::sim
