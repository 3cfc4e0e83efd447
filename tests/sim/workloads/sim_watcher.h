// A client that watches one key or prefix, and keeps a local copy of the watched keys up to date. It moves to another
// node whenever its node fails (I29).
//
// The watcher replaces both the client and the node's server code for that client, so it runs on the control loop of
// its node. The SequencedWorkload owns the watcher.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "tests/sim/workloads/sequenced_place.h"

namespace henge::sim {

class SimWatcher {
 public:
  SimWatcher(WatchQuery query, SimRandom random, SequencedPlace place);

  void Start();
  // Makes the watcher read as fast as it can from now on.
  void Hurry() { slow_ = false; }

  const WatchQuery& query() const { return query_; }
  // Returns whether the watcher has a complete snapshot from a node that still serves it.
  bool current() const { return current_; }
  const std::map<std::string, WatchedValue>& keys() const { return keys_; }
  const Violations& violations() const { return violations_; }

 private:
  bool NodeLives() const { return node_ != nullptr && node_->running() && node_->starts() == starts_; }
  void OnLoop(void (SimWatcher::*step)());
  void Open();
  void Read();
  void Take(const WatchNews& news);

  const WatchQuery query_;
  const SequencedPlace place_;
  SimRandom random_;
  bool slow_;
  SimNode* node_ = nullptr;
  uint64_t starts_ = 0;  // The node's start count when the watch began, which detects a restart.
  uint64_t watches_ = 0;
  WatcherId id_;
  bool current_ = false;
  std::map<std::string, WatchedValue> keys_;
  std::set<std::string> unnamed_;             // The known keys that the current snapshot has not listed yet.
  std::map<std::string, uint64_t> versions_;  // The greatest version seen of each key in the current watch.
  Violations violations_;
};

}  // namespace henge::sim
