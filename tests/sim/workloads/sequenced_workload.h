// Simulates the clients of a linearizable bucket in one run: keys, locks, and watchers of that bucket and of the
// default bucket.
//
// Don't use the workload on a simulated network that duplicates requests, which a real client connection never does.
// Don't use it either with a disk that silently returns to an old copy. The world owns the workload, which runs in
// events of the scheduler.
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
  // `versioned_keys` returns the keys that other clients have written in the default bucket.
  SequencedWorkload(SequencedOptions options, uint64_t seed, const TopologyPlace& world, KeysFn versioned_keys);

  // Creates the bucket, which advances simulated time. Then schedules the clients to act for `duration`.
  void Start(Duration duration, Violations* violations);
  // AwaitClients() waits for the clients to finish, and Finish() then reads and checks all keys. Call both after all
  // faults have ended. Both advance simulated time.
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
