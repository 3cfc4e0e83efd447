// The notes that the autoscaler needs after a restart. A plain value.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "tools/autoscale/verdict.h"

namespace henge::autoscale {

// A node more or a node less, under way.
struct Change {
  // To grow: kCalled, kPlanned, kMoving. To shrink: kChosen, kPlanned, kMoving, kCalled; or kReturning instead of
  // the rest.
  enum class Stage : uint8_t {
    kChosen,     // the member that is to go may know it already
    kPlanned,    // a plan is to be committed
    kMoving,     // data moves
    kCalled,     // the scale command was called, or was about to be. It is never called again for this change
    kReturning,  // the load has risen, so the member that was to go stays, and gets its data back
  };
  bool grows = false;
  Stage stage = Stage::kChosen;
  std::string node;
  // Of a node that is to end: where it answers, as which store, and who answered when the command was called.
  std::string address;
  uint64_t store = 0;
  std::vector<std::string> others;
  // Of a node that is to go, when it was chosen: the requests of the cluster each second, and SettingsIn().
  std::optional<double> requests;
  std::string settings;

  bool operator==(const Change&) const = default;
};

// What decides about the share of a member.
struct Placement {
  uint32_t weight = kFirstWeight;
  std::string zone;

  bool operator==(const Placement&) const = default;
};
using Placements = std::map<std::string, Placement>;  // by the name of the member

struct Journal {
  std::optional<Change> change;
  std::string stopped;   // why there is no further change until an operator has looked; empty: there may be one
  uint64_t version = 0;  // of the cluster state that the last order has made
  std::optional<MonotonicTime> changed;  // the end of the last change
  bool returned = false;         // the last change was turned back because of the load: growth needs no cool-down
  std::string claim;             // that this autoscaler may have in ClusterLook::claims; empty: it has none
  std::optional<SlowLoad> slow;  // Past::slow
  // The highest id of a member when the last change began, or when it ended. Of the members that have joined since, the
  // autoscaler has asked only for the node of the change. None: it watches for no others.
  std::optional<uint32_t> newest;
  Placements settled;  // as SettledIn() returned them last

  // Ends what is under way, and the stop.
  void DropChange() {
    change.reset();
    stopped.clear();
    newest.reset();
  }

  bool operator==(const Journal&) const = default;
};

}  // namespace henge::autoscale
