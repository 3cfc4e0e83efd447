// The steps of a round of reaping in one partition (P20 to P23): the leader's order, and each member's part.
//
// Pure. A round condemns the records that are deleted or expired, and equal on all owners. Then it makes sure that no
// older copy of them can come back, and the owners erase them. Each phase begins after all members that it asks have
// ended the phase before it. A round may be given up at any time. The next one begins with a new proof, under a higher
// number.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/ids.h"
#include "replica/model/eras.h"

namespace henge {

enum class ReapPhase : uint8_t {
  kProve = 1,   // the owners list the condemned records that they hold in the same form; all members note the round
  kRaise = 2,   // all members stamp what they read or mint with the round's number from now on
  kDrain = 3,   // all members end the requests that they began before
  kClose = 4,   // the members that may hold hints have none left, and refuse older ones
  kFloor = 5,   // the owners refuse older content
  kErase = 6,   // the owners erase the condemned records that have not changed
  kForget = 7,  // the owners drop the list of condemned records
  // Only in a joint round, between the floor and the erasure (S16):
  kFlush = 8,       // the owners have shipped all that they hold to all sites
  kJointFloor = 9,  // all members refuse older shipments
};

// The phase after `phase` in a local round; none after the last one.
std::optional<ReapPhase> PhaseAfter(ReapPhase phase);
// Whether the leader asks a member in this phase.
bool IsAsked(ReapPhase phase, bool owner);

// The leader's call to a member.
struct ReapCall {
  ReapPhase phase = ReapPhase::kProve;
  Era round;                // above all that the leader and the members know, as it begins
  Era leader;               // the leader's era as the round began
  uint32_t generation = 0;  // of the site map in a joint round, else 0

  bool operator==(const ReapCall&) const = default;
};

// The facts that a member knows of itself when it is asked.
struct ReapFacts {
  bool settled = true;  // the partition has the layout that the leader knows, and this copy is whole (P15)
  bool hints = false;   // it holds a hint or a dirty mark of the partition, or is about to write one
  bool drained = true;  // the requests that it began before it raised its era have ended
  bool flushed = true;  // kFlush: all sites have what it held when it was first asked
};

enum class ReapAnswer : uint8_t {
  kDone = 1,
  kDraining = 2,    // ask again
  kHints = 3,       // ask again: hints or dirty marks are left
  kUnsettled = 4,   // the layout differs, or the copy is recovering
  kOtherRound = 5,  // the member knows a newer round, or took no part in the proof of this one
  kBehind = 6,      // the member's disk went back: it must catch up before it takes part in any round (P24)
  kWorking = 7,     // ask again: the step is under way, and its answer will be there once it has ended
  kShipping = 8,    // ask again: another site lacks records
};
inline constexpr ReapAnswer kReapAnswerLast = ReapAnswer::kShipping;

struct ReapStep {
  ReapAnswer answer = ReapAnswer::kDone;
  PartitionEras eras;  // to be stored before the answer, if they differ from the present ones
};

// The answer of a member with `eras`. A repeated call changes nothing.
ReapStep StepOf(const PartitionEras& eras, const ReapCall& call, const ReapFacts& facts);

// Whether a leader with `ours` may go on after a member has answered the proof with `theirs`. If not, the leader's own
// disk went back. The leader therefore takes its own part in the proof last.
bool MayLead(const PartitionEras& ours, const PartitionEras& theirs);

}  // namespace henge
