// What the clients of transactions, range operations and claims need from the world that they run in.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/monitor.h"
#include "tests/sim/cluster/sim_node.h"

namespace henge::sim {

// How much was judged.
struct ShopCounts {
  uint64_t transactions = 0, retried = 0, refusals = 0;  // The retried ones are among the acknowledged ones.
  uint64_t snapshots = 0, partial = 0, from_majority = 0;
  uint64_t counts = 0, purges = 0;
  uint64_t claims_won = 0, claims_refused = 0;

  void Add(const ShopCounts& other);
  void CountEvent(const std::string& line);
  // Returns a line for people, or "" if nothing was judged.
  std::string Describe() const;
};

// The keys of one workload.
struct Shelf {
  std::string bucket;
  std::string prefix;  // It has a hash tag, unless the bucket is always a together one.
  // Returns nothing while the bucket promises nothing, as during a flush. A new number tells that the earlier keys may
  // be gone.
  std::function<std::optional<uint64_t>()> epoch = [] { return 0; };
};

struct ShopPlace {
  SimScheduler& scheduler;
  SimNetwork& network;
  const std::vector<std::unique_ptr<SimNode>>& nodes;
  std::function<RingPtr()> ring;  // the newest
  const Monitor& monitor;
  Tracer& tracer;
  std::function<bool()> is_open;  // Clients begin no further work once it returns false.
  Violations& violations;
  ShopCounts& counts;
  Duration timeout{0};
  Duration think_time_mean{0};
  bool is_calm = false;  // If true, the run has no faults, so no call may fail (I47).
};

}  // namespace henge::sim
