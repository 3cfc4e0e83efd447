// The move of one partition from one preference list to another (P25 to P28). A plain value, a part of the cluster
// state.
//
// While both lists hold the partition, each write needs its quorum in both (P27). Reads count from one list only: the
// partition's owners.
#pragma once

#include <cstdint>

#include "absl/container/btree_map.h"
#include "core/base/ids.h"
#include "core/model/ring/preference_list.h"

namespace henge {

enum class MoveStep : uint8_t {
  kPlanned = 1,   // nothing differs from a settled partition yet
  kOpening = 2,   // the members of both lists learn that writes go to both
  kCopying = 3,   // the members of the new list copy what the owners hold
  kSwitched = 4,  // the lists have changed places: reads count from the new one
  kClosing = 5,   // only the owners take writes; the others send them what they hold, and delete it
};

struct PartitionMove {
  MoveStep step = MoveStep::kPlanned;
  LayoutEpoch before;        // the partition's epoch in the step before: its requests may still be under way
  PreferenceList others;     // up to kCopying the new list, from kSwitched on the former one
  bool paused = false;       // begins no further step, and copies nothing, until an operator resumes it
  bool turned_back = false;  // by an operator, after the lists had changed places; never together with `paused`
  uint32_t replicas = 0;     // the N of `others`, if the move changes it; 0 if both lists have the same

  bool operator==(const PartitionMove&) const = default;

  // Whether the members of both lists hold the partition.
  bool BothHold() const { return step >= MoveStep::kOpening && step <= MoveStep::kSwitched; }
  // Whether requests of the epoch `before` are served (P33). The steps on both sides of it fit together (P25).
  bool Serves(LayoutEpoch epoch) const { return step != MoveStep::kPlanned && epoch == before; }
  // Whether the members of both lists have to gather what the other owners hold now, because the new list has a lower N
  // than `of_owners` (P58).
  bool Gathers(uint32_t of_owners) const { return step == MoveStep::kCopying && replicas != 0 && replicas < of_owners; }
};

// A plan may move every partition, and each change copies the moves: a B-tree copies a node of them at once.
using PartitionMoves = absl::btree_map<PartitionId, PartitionMove>;

}  // namespace henge
