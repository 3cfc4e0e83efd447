// Checks the cluster state during a simulated run. Every state that a node uses passes through here.
//
// I13, reported as P31: there is one state of each version. A node never goes back to an older version, except after a
// lost disk. An acknowledged change is the only change in the version that its reply names.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "core/model/ring/ring.h"
#include "tests/sim/checkers/checkers.h"

namespace henge::sim {

class StateWatch {
 public:
  // The node uses `ring` from now on, or starts with it.
  void OnState(int node, const RingPtr& ring);
  // `look` runs when a node is the first of all to use a version. `before` is the version before it.
  using LookFn = std::function<void(const Ring& before, const Ring& now)>;
  void OnNewVersion(LookFn look) { look_ = std::move(look); }
  // The node's disk is empty now.
  void OnWipe(int node) { newest_.erase(node); }
  // A proposer was told that its change, `what`, made `version`.
  void OnChanged(StateVersion version, const std::string& what);

  // The state of `version`, or null if no node has used it.
  RingPtr At(StateVersion version) const;
  // Whether `nodes` nodes use the newest version of all.
  bool Agree(int nodes) const;
  // Whether the node uses `version`, or did so when it stopped.
  bool Uses(int node, StateVersion version) const;
  // Whether all members of the newest version use it.
  bool MembersAgree() const;
  StateVersion newest() const;
  uint64_t versions() const { return states_.size(); }

  const Violations& violations() const { return violations_; }

 private:
  std::map<StateVersion, RingPtr> states_;
  std::map<StateVersion, std::string> changed_;
  std::map<int, StateVersion> newest_;
  LookFn look_;
  Violations violations_;
};

}  // namespace henge::sim
