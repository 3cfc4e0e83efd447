// The profile `everything`: all kinds of bucket share the same partitions. Operator tasks and faults are drawn
// independently, so that any two can overlap. Links, disks and loops take time for each byte
// (docs/internals/TESTING.md).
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
    Duration lasts{0};  // How long the event lasts, if it is a fault.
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
  Duration duration{0};  // All events begin within this time.
  Duration client_timeout{0};
  std::vector<Event> events = {};
  // The number of tablets (slot ranges that each lie in one partition) of each spread bucket. With 0, these buckets
  // have one partition for each slot, and the bucket "bank" is converted only once.
  size_t tablets = 0;
  // The tablet count for the second conversion of the bucket "bank". The bucket goes from a single partition to
  // `tablets` tablets, then to this many, and back to a single partition.
  size_t other_tablets = 0;
  uint64_t tablet_splits = 0;  // The maximum number of tablet splits that an operator orders.

  struct ReplicaChange {
    uint32_t replicas = 0;
    // After this time the operator aborts this change of N, and goes on to the next change. 0 means never.
    Duration aborts_after{0};
  };
  uint32_t replicas = kReplicasDefault;             // N at the start of the run.
  std::vector<ReplicaChange> replica_changes = {};  // The event kReplicaChange applies these in order.

  bool has_shops = false;  // If true, the clients of orders/shops.h work beside the others.

  static EverythingPlan FromSeed(uint64_t seed, PlantedBug bug = PlantedBug::kNone);
  bool Has(Happening what) const;
  bool has_faults() const;
  std::string Describe() const;
};

// Runs `plan`. If `show` is set, it receives each log line.
RunResult RunEverything(const EverythingPlan& plan, std::function<void(const std::string&)> show = nullptr);

}  // namespace henge::sim
