// A client that keeps a map of one scope current, through one node after the other (I29).
//
// It stands in for a front end and its client, so it runs on the control loop of its node. Owned by the
// SequencedWorkload.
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
  // From now on it reads as fast as it can.
  void Hurry() { slow_ = false; }

  const WatchQuery& query() const { return query_; }
  // Whether it has the end of a snapshot from a node that still serves it.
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
  uint64_t starts_ = 0;  // of the node's process
  uint64_t watches_ = 0;
  WatcherId id_;
  bool current_ = false;
  std::map<std::string, WatchedValue> keys_;
  std::set<std::string> unnamed_;             // by the snapshot under way
  std::map<std::string, uint64_t> versions_;  // the greatest of each key in this watch
  Violations violations_;
};

}  // namespace henge::sim
