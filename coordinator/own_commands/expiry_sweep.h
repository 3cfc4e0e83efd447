// Finds the expired keys of databases that publish the event `expired`, and touches them. Their sequencer then deletes
// them and publishes the event. By itself it has timers only for the keys in its memory (T18).
//
// Owned by the node; runs on the control loop. The first live owner of a database sweeps it. If two do, each key still
// has one event.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "coordinator/dispatch/command_dispatcher.h"

namespace henge {

class ExpirySweep {
 public:
  // All of the control loop, and they outlive the sweep.
  struct Parts {
    MemberId self;
    ShardEnvironment env;
    CommandCluster& cluster;
    CommandDispatcher& dispatcher;
    std::function<bool(MemberId)> is_alive;
  };
  explicit ExpirySweep(Parts parts) : parts_(std::move(parts)) {}

  // Also starts the sweep.
  void UpdateRing(RingPtr ring);
  void Stop() { stopped_ = true; }

 private:
  // Null if the bucket needs no sweep any more.
  const Bucket* ToSweep(BucketId id) const;
  bool IsSweeperOf(const Bucket& bucket) const;
  Task<void> Sweep(BucketId id);
  // Returns where to go on; empty at the end of the bucket.
  Task<absl::StatusOr<std::string>> SweepPage(std::string bucket, std::string cursor);

  const Parts parts_;
  RingPtr ring_;
  std::set<BucketId> sweeping_;
  bool stopped_ = false;
  TaskScope tasks_;
};

}  // namespace henge
