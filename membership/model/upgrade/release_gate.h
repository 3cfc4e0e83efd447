// The gate between two release levels: features of the newer one wait until all members know them, and until operators
// have had time to go back.
//
// Pure. The members' reports go in; out come who holds the gate back, and when it opens. Opening it is the point of no
// return: no older release opens the stores of the members any more.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/model/ring/cluster_state.h"
#include "membership/model/upgrade/level_message.h"

namespace henge {

// By member; the silent ones are missing.
using LevelReports = std::map<MemberId, MemberLevels>;

enum class GateHold : uint8_t {
  kOldRelease,  // its program doesn't know the next level
  kSilent,      // it may start again with either release
  kOperator,    // an operator has told it to hold the gate
  kRemoved,     // it must learn that it was removed, and could not read a later cluster state
};

struct GateView {
  struct Hold {
    MemberId member;
    GateHold why = GateHold::kSilent;

    bool operator==(const Hold&) const = default;
  };
  ReleaseLevel level;       // of the cluster
  ReleaseLevel next;        // none: no member that has answered knows a later one
  std::vector<Hold> holds;  // in the order of the members; empty: all of them are ready for `next`
  bool marked = false;      // every member's store is marked for `next` already, so nobody can go back
  // The shortest time for which a member has known that all are ready; none if no member has.
  std::optional<Duration> waited = std::nullopt;

  bool operator==(const GateView&) const = default;
};

// A removed member holds the gate until the state no longer lists it. `known` are the levels of this node's program.
GateView LookAtGate(const ClusterState& state, const LevelReports& reports, LevelRange known);

// Returns whether more than half of the members have reported.
bool IsOfMajority(const ClusterState& state, const LevelReports& reports);

// Returns the last order about the hold, by `known` and the members' reports. An unnumbered hold that is later than all
// of them gets a number. That needs the reports of a majority, since the others may know of its resume.
HoldOrder LastHoldOrder(const ClusterState& state, const LevelReports& reports, HoldOrder known, int64_t wall_ms);

// Returns whether `member` should hold the upgrade under `order`, which LastHoldOrder has returned.
bool ShouldHold(const HoldOrder& order, MemberId member, const MemberLevels& report);

// A sentence without its end: "n3 runs an older release: install 0.2 there".
std::string TextOf(const GateView::Hold& hold, ReleaseLevel next, const ClusterState& state);

// Whether a program that knows `known` runs beside an earlier release, in a cluster whose `level` is two or more
// behind. Only two adjacent releases at the level of the earlier one are tested together.
bool IsAheadOfUnfinalizedUpgrade(ReleaseLevel level, const LevelReports& reports, LevelRange known);

// Counts the time until the gate opens.
class GateClock {
 public:
  explicit GateClock(Duration delay) : delay_(delay) {}

  enum class Verdict : uint8_t {
    kClosed,  // somebody holds it, or there is nothing to open
    kReady,   // this is the first look at which all members are ready: the time begins to run
    kRuns,
    kDue,
  };
  // The time runs on while a member is silent or an operator holds the gate, but the gate then stays closed. It begins
  // anew once a member has gone back to an older release. A node that has just started goes on from GateView::waited.
  Verdict Note(const GateView& view, MonotonicTime now);

  // When the time began; none while it doesn't run.
  std::optional<MonotonicTime> since() const { return since_; }
  // When the gate opens if nobody holds it; none likewise.
  std::optional<MonotonicTime> due() const {
    return since_.has_value() ? std::optional(*since_ + delay_) : std::nullopt;
  }

 private:
  const Duration delay_;
  ReleaseLevel next_;  // that since_ is about
  std::optional<MonotonicTime> since_;
};

}  // namespace henge
