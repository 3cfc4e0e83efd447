// The step function of a move: how one partition goes from its owners to others, under load and without losing a write
// (P25 to P28).
//
// Pure; tests/unit/membership/move_model_test.cc explores all interleavings. A partition goes through the steps of
// MoveStep. Each step begins when nobody waits for anything in the step before it. An abort goes back at any time until
// the former holders give up what they have.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "core/model/ring/cluster_state.h"

namespace henge {

bool IsListed(std::span<const MemberId> list, MemberId member);

// One partition in the cluster state.
struct PartitionLayout {
  PreferenceList owners;
  LayoutEpoch epoch;
  std::optional<PartitionMove> move;  // none: the partition is settled
  uint32_t replicas = 0;              // the N of `owners`; 0 if nothing depends on it

  bool operator==(const PartitionLayout&) const = default;
};

PartitionLayout LayoutOf(const ClusterState& state, PartitionId partition);
// After the last call for a state, SettleReplicas must follow if the N of a partition may have changed.
void SetLayout(ClusterState* state, PartitionId partition, PartitionLayout layout);

// The report of one member on one partition.
struct HolderReport {
  // The newest state version that it has stored, and under whose predecessors it has nothing under way any more.
  StateVersion settled;
  // It has compared its records with all other holders since its last loss, and since the copying began (P15, P26).
  bool whole = false;
  bool empty = false;  // it holds no record of the partition
};
// The last report of a member; none if it is silent.
using ReportFn = std::function<std::optional<HolderReport>(MemberId)>;

enum class MoveWait : uint8_t {
  kSilent,    // the member doesn't answer
  kSettling,  // it has to learn the present step, or requests that it began earlier are under way
  kCopying,   // it has not compared its copy with all other holders yet
  kGivingUp,  // it still holds records of a partition that it no longer owns
  kNoRoom,    // its disk takes no more copies (P37)
  kStopped,   // it was removed, and ended before it could learn that. The others forget it after a while
};

struct MoveWaitFor {
  MemberId member;
  MoveWait what = MoveWait::kSilent;

  bool operator==(const MoveWaitFor&) const = default;
};

// Whom the move of `layout` waits for. Empty: the next step may begin.
std::vector<MoveWaitFor> WaitsOf(const PartitionLayout& layout, const ReportFn& report);

// The two lists of a move change places, each with its N.
void SwapLists(PartitionLayout* layout);

// Whether `member` has to compare its copy with all other holders as it learns `now`. It has to if it holds the
// partition newly, and if the copying begins only now (P26). `before` is the layout that it knew.
bool MustCompare(const PartitionLayout& before, const PartitionLayout& now, MemberId member);

// The partitions for which that is so. `before` is the state that `member` knew.
std::vector<PartitionId> PartitionsToCompare(const ClusterState& before, const ClusterState& now, MemberId member);
// The partitions that `member` has not ended copying, by `state` alone. After a restart it compares them anew.
std::set<PartitionId> CopiesUnderWay(const ClusterState& state, MemberId member);

// Begins the next step of a move, in the state version `next`. After kClosing the partition is settled.
void TakeStep(PartitionLayout* layout, StateVersion next);

// Turns the move back, in the state version `next`; the data path needs no barrier for that. Returns false if nothing
// moves, or the other list is giving up its copies already.
bool TurnBack(PartitionLayout* layout, StateVersion next);

}  // namespace henge
