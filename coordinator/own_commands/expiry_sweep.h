// ExpirySweep finds the expired keys of databases that publish the keyspace event `expired`, and makes their sequencer
// load them. The sequencer then deletes these keys and publishes the event. The sweep is needed because a sequencer has
// timers only for the keys in its memory (T18).
//
// Owned by the node; runs on the control loop. The first live owner of a database sweeps it. If two owners sweep at
// once, each key still has only one event.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "coordinator/dispatch/command_dispatcher.h"

namespace henge {

class ExpirySweep {
 public:
  // The sweep's dependencies. All belong to the control loop, and must outlive the sweep.
  struct Parts {
    MemberId self;
    ShardEnvironment env;
    CommandCluster& cluster;
    CommandDispatcher& dispatcher;
    std::function<bool(MemberId)> is_alive;
  };
  explicit ExpirySweep(Parts parts) : parts_(std::move(parts)) {}

  // Adopts `ring`, and starts a sweep for each bucket that needs one.
  void UpdateRing(RingPtr ring);
  void Stop() { stopped_ = true; }

 private:
  // Returns the bucket `id`, or null if it no longer needs a sweep.
  const Bucket* ToSweep(BucketId id) const;
  bool IsSweeperOf(const Bucket& bucket) const;
  Task<void> Sweep(BucketId id);
  // Sweeps one page. Returns the cursor of the next page, or an empty string at the end of the bucket.
  Task<absl::StatusOr<std::string>> SweepPage(std::string bucket, std::string cursor);

  const Parts parts_;
  RingPtr ring_;
  std::set<BucketId> sweeping_;
  bool stopped_ = false;
  TaskScope tasks_;
};

}  // namespace henge
