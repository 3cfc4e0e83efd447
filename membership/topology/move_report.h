// The report of a member on its part in the moves of partitions, and the moves that may go on by all reports.
//
// Values with a canonical encoding, bodies of ControlKind::kMoves (docs/internals/FORMAT.md, "Moves").
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/base/limits.h"
#include "core/base/release_level.h"
#include "core/base/time.h"
#include "membership/topology/move_steps.h"
#include "membership/topology/topology_changes.h"
#include "membership/topology/topology_plan.h"

namespace henge {

inline constexpr uint8_t kMoveMessageVersion = 2;
// Of a report that has MoveReport::copied or MoveReport::takes_nothing.
inline constexpr uint8_t kCopyReportVersion = 3;

using PartitionSet = std::bitset<kPartitionCount>;

struct MoveAsk {
  ClusterId cluster;

  std::string Encode() const;
  // INVALID_ARGUMENT for malformed bytes; FAILED_PRECONDITION for another version.
  static absl::StatusOr<MoveAsk> Decode(std::string_view bytes);
  static auto Fields(auto& m) { return field::List(field::Fixed(m.cluster)); }
};

struct MoveReport {
  StateVersion settled;  // HolderReport::settled
  PartitionSet partial;  // those whose copy is not whole
  PartitionSet left;     // those that it has to give up, and of which it still holds records
  bool keeps = false;    // it is leaving, and still has hints, dirty marks or records that others need (P19)
  bool full = false;     // its disk takes no copies now (P37)
  MemberSpace space;
  uint32_t copied = 0;         // the copies that it makes for moves, and that have all records of a former owner
  bool takes_nothing = false;  // its disk is so full that it takes not even the last records of a move (P37)

  bool operator==(const MoveReport&) const = default;
  HolderReport Of(PartitionId partition) const;
  std::string Encode() const;
  static absl::StatusOr<MoveReport> Decode(std::string_view bytes);
};

// By member; the silent ones are missing.
using MoveReports = std::map<MemberId, MoveReport>;

struct NextSteps {
  std::vector<ReadyMove> ready;
  size_t waiting = 0;  // moves under way whose next step waits for a member that answers
};
// The moves whose next step may begin. Planned ones begin while fewer than `under_way_max` are under way, without those
// that a silent member or a full disk holds up. No move begins that would be held up.
NextSteps NextStepsOf(const ClusterState& state, const MoveReports& reports, size_t under_way_max);

Spaces SpacesOf(const ClusterState& state, const MoveReports& reports);

// The members whose leave goes on.
struct Departures {
  std::vector<MemberId> to_remove;  // they own nothing, and keep nothing for others
  std::vector<MemberId> to_forget;  // all others have stored their removal
};
// The others wait until a removed member has learned of its removal, but not for those in `stopped`. These kept nothing
// for others when they were removed (P19), so nobody needs them.
Departures DeparturesOf(const ClusterState& state, const MoveReports& reports, const std::set<MemberId>& stopped = {});

// Whether anything in `state` goes on by itself: moves, or members that leave without owning anything.
bool GoesOn(const ClusterState& state);

// Whom the moves wait for, and for what.
struct MoveProgress {
  struct Wait {
    MemberId member;
    MoveWait what = MoveWait::kSilent;
    uint32_t partitions = 0;
  };
  uint32_t planned = 0;  // partitions that have not begun to move
  uint32_t copying = 0;  // up to and including the copy
  uint32_t ending = 0;   // reads count from the new owners
  std::vector<Wait> waits;
  uint32_t paused = 0;       // of `planned` and `copying`
  uint32_t copies_left = 0;  // of single partitions, whose records have not come yet
  uint64_t copy_bytes = 0;   // the average size of one
  Spaces spaces;
  // As far as the node knows that was asked: all copies since the cluster last had no moves, and the time since then.
  uint32_t copies = 0;
  Duration time{0};
  Duration time_left{0};  // MovePace::TimeLeft
  Duration paused_for{0};
  bool paused_longer = false;  // than the node has run
};
// The copies that the moves in `state` make or have made.
uint32_t CountCopies(const ClusterState& state);
MoveProgress ProgressOf(const ClusterState& state, const MoveReports& reports);

}  // namespace henge
