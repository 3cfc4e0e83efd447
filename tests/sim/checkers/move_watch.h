// Checks the moves of partitions during a simulated run, at each new version of the cluster state.
//
// I13: Each version follows from the one before it. A partition gets other owners only by the steps of a move (P25).
//      It loses one if an operator removes that member by force. Each preference list names distinct members that have
//      not been removed.
// I14: When reads begin to count from a new owner, it holds all that the owners held when the copying began. A former
//      owner that an abort brings back holds all that it held itself: like any replica, it may have missed writes.
//      If the partition's N falls, each owner that stays counts as a new one (P58).
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/model/ring/ring.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/monitor.h"

namespace henge::sim {

class MoveWatch {
 public:
  // `keys` names the keys of the run.
  using KeysFn = std::function<std::vector<RecordKey>()>;
  MoveWatch(const Monitor& monitor, KeysFn keys) : monitor_(monitor), keys_(std::move(keys)) {}

  void OnVersion(const Ring& before, const Ring& now);

  // How often a new owner of a key with records was checked.
  uint64_t checked() const { return checked_; }
  // In how many versions partitions have got a higher N, and a lower one.
  uint64_t raised() const { return raised_; }
  uint64_t lowered() const { return lowered_; }
  const Violations& violations() const { return violations_; }

 private:
  // What the owners of a key held when the copying began.
  struct ToCopy {
    VersionVector held;
    std::map<MemberId, VersionVector> held_by;
    uint64_t lost_disks = 0;  // until then. A disk that is lost later may take a part of this with it
  };

  void CheckLists(const Ring& before, const Ring& now);
  void CheckKey(const RecordKey& key, const Ring& before, const Ring& now);
  void CheckReplicas(const Ring& before, const Ring& now);
  bool StillHeld(const RecordKey& key, const Ring& ring, const VersionVector& held) const;

  const Monitor& monitor_;
  const KeysFn keys_;
  std::map<std::string, ToCopy> to_copy_;
  uint64_t checked_ = 0;
  uint64_t raised_ = 0, lowered_ = 0;
  Violations violations_;
};

}  // namespace henge::sim
