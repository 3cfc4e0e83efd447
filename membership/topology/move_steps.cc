#include "membership/topology/move_steps.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/model/ring/replica_count.h"

namespace henge {
namespace {

bool Holds(const PartitionLayout& layout, MemberId member) {
  const bool both = layout.move.has_value() && layout.move->BothHold();
  return IsListed(layout.owners, member) || (both && IsListed(layout.move->others, member));
}

// Whether the move needs a whole copy of `member` before its next step.
bool MustBeWhole(const PartitionLayout& layout, MemberId member) {
  // Reads are about to count from the new list. Its members that gather (P58) don't call their copies whole before.
  if (layout.move->step == MoveStep::kCopying) return IsListed(layout.move->others, member);
  // The former holders are about to give up their copies.
  return layout.move->step == MoveStep::kSwitched && IsListed(layout.owners, member);
}

}  // namespace

bool IsListed(std::span<const MemberId> list, MemberId member) {
  return std::find(list.begin(), list.end(), member) != list.end();
}

PartitionLayout LayoutOf(const ClusterState& state, PartitionId partition) {
  PartitionLayout layout{.owners = state.owners[partition.value()], .epoch = state.epochs[partition.value()]};
  layout.replicas = state.ReplicasOf(partition);
  if (const auto move = state.moves.find(partition); move != state.moves.end()) layout.move = move->second;
  return layout;
}

void SetLayout(ClusterState* state, PartitionId partition, PartitionLayout layout) {
  state->owners[partition.value()] = std::move(layout.owners);
  state->epochs[partition.value()] = layout.epoch;
  if (layout.replicas != 0) SetReplicasOf(state, partition, layout.replicas);
  if (layout.move.has_value()) {
    state->moves[partition] = *std::move(layout.move);
  } else {
    state->moves.erase(partition);
  }
}

std::vector<MoveWaitFor> WaitsOf(const PartitionLayout& layout, const ReportFn& report) {
  std::vector<MoveWaitFor> waits;
  if (!layout.move.has_value()) return waits;
  // A plan changes nothing that a member would have to know. A silent one would only hold the move up.
  const bool planned = layout.move->step == MoveStep::kPlanned;
  absl::InlinedVector<MemberId, 2 * kReplicasMax> holders(layout.owners.begin(), layout.owners.end());
  for (MemberId other : layout.move->others) {
    if (!IsListed(holders, other)) holders.push_back(other);
  }
  for (MemberId member : holders) {
    const std::optional<HolderReport> said = report(member);
    const bool gives_up = layout.move->step == MoveStep::kClosing && !IsListed(layout.owners, member);
    if (!said.has_value()) {
      waits.push_back({member, MoveWait::kSilent});
    } else if (planned) {
      continue;
    } else if (said->settled.value() < layout.epoch.value()) {
      waits.push_back({member, MoveWait::kSettling});
    } else if (MustBeWhole(layout, member) && !said->whole) {
      waits.push_back({member, MoveWait::kCopying});
    } else if (gives_up && !said->empty) {
      waits.push_back({member, MoveWait::kGivingUp});
    }
  }
  return waits;
}

void SwapLists(PartitionLayout* layout) {
  std::swap(layout->owners, layout->move->others);
  if (layout->move->replicas != 0) std::swap(layout->replicas, layout->move->replicas);
}

bool MustCompare(const PartitionLayout& before, const PartitionLayout& now, MemberId member) {
  if (!Holds(now, member)) return false;
  const bool copies = now.move.has_value() && now.move->step == MoveStep::kCopying && !IsListed(now.owners, member);
  return (copies && before.epoch != now.epoch) || !Holds(before, member);
}

std::vector<PartitionId> PartitionsToCompare(const ClusterState& before, const ClusterState& now, MemberId member) {
  std::vector<PartitionId> partitions;
  for (size_t p = 0; p < now.owners.size() && p < before.owners.size(); ++p) {
    if (before.epochs[p] == now.epochs[p]) continue;
    // An owner that stays one has nothing to copy. This is quicker than to look for the moves.
    if (IsListed(before.owners[p], member) && IsListed(now.owners[p], member)) continue;
    const PartitionId partition(static_cast<uint16_t>(p));
    if (MustCompare(LayoutOf(before, partition), LayoutOf(now, partition), member)) partitions.push_back(partition);
  }
  return partitions;
}

std::set<PartitionId> CopiesUnderWay(const ClusterState& state, MemberId member) {
  std::set<PartitionId> partitions;
  for (const auto& [partition, move] : state.moves) {
    const bool before_switch = move.BothHold() && move.step != MoveStep::kSwitched;
    const bool is_new = IsListed(move.others, member) && !IsListed(state.owners[partition.value()], member);
    if (before_switch && is_new) partitions.insert(partition);
  }
  return partitions;
}

void TakeStep(PartitionLayout* layout, StateVersion next) {
  HENGE_CHECK(layout->move.has_value());  // P25: owners change only within a move
  PartitionMove& move = *layout->move;
  if (move.step == MoveStep::kClosing) {
    // The owners stay the same, so the epoch does, too.
    layout->move.reset();
    return;
  }
  if (move.step == MoveStep::kCopying) SwapLists(layout);
  move.step = static_cast<MoveStep>(static_cast<uint8_t>(move.step) + 1);
  move.before = std::exchange(layout->epoch, LayoutEpoch(next.value()));
}

bool TurnBack(PartitionLayout* layout, StateVersion next) {
  if (!layout->move.has_value() || layout->move->step == MoveStep::kClosing) return false;
  PartitionMove& move = *layout->move;
  move.paused = false;
  if (move.step == MoveStep::kPlanned) {
    layout->move.reset();
    return true;
  }
  if (move.step == MoveStep::kSwitched) {
    // Both lists take all writes, so reads may go back at once. Then this step waits for the last read of the other
    // list, like any other.
    SwapLists(layout);
  } else {
    // No read has ever counted from the new list.
    move.step = MoveStep::kClosing;
  }
  move.before = std::exchange(layout->epoch, LayoutEpoch(next.value()));
  return true;
}

}  // namespace henge
