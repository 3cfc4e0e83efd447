// Runs the clients of shops.h in a world of world.h. They use its typed bucket if it has one, and otherwise its
// versioned buckets.
#pragma once

#include <optional>
#include <vector>

#include "tests/sim/orders/shops.h"
#include "tests/sim/seams/sim_tracer.h"
#include "tests/sim/world.h"

namespace henge::sim {

class WorldShops {
 public:
  // Counts and violations go into `result`. It, `options` and `monitor` must outlive this object.
  WorldShops(const WorldOptions& options, TopologyPlace world, const Monitor& monitor, RunResult* result);

  // Starts the clients, if the run has any. They begin operations for as long as the faults last.
  void Start();
  // Judges all keys, which advances simulated time. Call it after all faults have ended.
  void Finish();
  // Returns the partitions that the clients have used in versioned buckets.
  std::vector<PartitionId> Partitions() const;

 private:
  ShopPlan Plan() const;
  bool AwaitTasks();

  const WorldOptions& options_;
  const TopologyPlace world_;
  const Monitor& monitor_;
  RunResult& result_;
  SimTracer tracer_;
  std::optional<Shops> shops_;
  TaskScope tasks_;
};

}  // namespace henge::sim
