// The clients of a linearizable bucket in one run, with its locks, and watchers of it and of the default bucket.
//
// Not for networks that repeat requests, since a stream never does. Nor for a disk that goes back to an old copy
// undeclared. Owned by the world; acts in events of the scheduler.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/seams/sim_tracer.h"
#include "tests/sim/workloads/key_workload.h"
#include "tests/sim/workloads/lock_workload.h"
#include "tests/sim/workloads/sim_watcher.h"
#include "tests/sim/workloads/topology_place.h"

namespace henge::sim {

class SequencedWorkload {
 public:
  using KeysFn = std::function<std::vector<std::string>()>;
  // `versioned_keys` tells those that other clients have written in the default bucket.
  SequencedWorkload(SequencedOptions options, uint64_t seed, const TopologyPlace& world, KeysFn versioned_keys);

  // Creates the bucket, and lets time pass until all nodes know it. Then the clients act for `duration`.
  void Start(Duration duration, Violations* violations);
  // Both come after the heal, and let time pass. The second reads all keys, and judges.
  void AwaitClients(Violations* violations);
  void Finish(Violations* violations);

  const SequencedCounts& counts() const { return counts_; }

 private:
  std::optional<ClientReply> Read(const std::string& bucket, const std::string& key, Violations* violations);
  void CheckWatchers(Violations* violations);

  const SequencedOptions options_;
  const KeysFn versioned_keys_;
  SimTracer tracer_;
  SequencedCounts counts_;
  const SequencedPlace place_;
  KeyWorkload keys_;
  LockWorkload locks_;
  std::vector<std::unique_ptr<SimWatcher>> watchers_;
  RetryingClient reader_;
};

}  // namespace henge::sim
