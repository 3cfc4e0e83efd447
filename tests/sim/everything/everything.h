// The profile `everything`: all kinds of bucket in the same partitions, while operators' tasks and faults are drawn
// independently, so that any two meet. Links, disks and loops take time for each byte (docs/internals/TESTING.md).
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "tests/sim/world.h"

namespace henge::sim {

struct EverythingPlan {
  struct Event {
    Happening what = Happening::kFlush;
    Duration at{0};
    Duration lasts{0};  // of a fault
    int node = 1;
  };

  uint64_t seed = 0;
  PlantedBug bug = PlantedBug::kNone;
  int nodes = 3;
  int shards = 1;
  uint64_t link_bytes_per_second = 0;
  NodeSpeeds speeds = {};
  size_t large_bytes = 0;
  int flush_deletes_max = 0;
  Duration duration{0};  // within which the events begin
  Duration client_timeout{0};
  std::vector<Event> events = {};
  // Of the spread buckets. 0: they have a partition for each slot, and the bank is converted only once.
  size_t tablets = 0;
  size_t other_tablets = 0;    // the bank goes from together to `tablets`, to these, and back to together
  uint64_t tablet_splits = 0;  // the most that an operator orders

  struct ReplicaChange {
    uint32_t replicas = 0;
    Duration aborts_after{0};  // the operator aborts the plan then, and goes on to the next change; 0: never
  };
  uint32_t replicas = kReplicasDefault;             // at the start
  std::vector<ReplicaChange> replica_changes = {};  // one after the other, by the event kReplicaChange

  static EverythingPlan FromSeed(uint64_t seed, PlantedBug bug = PlantedBug::kNone);
  bool Has(Happening what) const;
  bool has_faults() const;
  std::string Describe() const;
};

// `show` gets each line of the logs, if set.
RunResult RunEverything(const EverythingPlan& plan, std::function<void(const std::string&)> show = nullptr);

}  // namespace henge::sim
