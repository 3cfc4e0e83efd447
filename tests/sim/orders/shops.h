// All clients of a run that use transactions, ranges in typed buckets, counts and deletes of ranges, and puts of absent
// keys (I58 to I60).
//
// The world owns them. They are coroutines, which run in events of the scheduler.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/runtime/task_scope.h"
#include "tests/sim/orders/claim_workload.h"
#include "tests/sim/orders/order_workload.h"
#include "tests/sim/orders/purge_workload.h"

namespace henge::sim {

struct ShopPlan {
  std::vector<Shelf> orders = {};  // in typed buckets
  int writers = 3;                 // of each shelf of orders
  std::vector<Shelf> purges = {};
  std::vector<Shelf> claims = {};  // in versioned buckets
};

class Shops {
 public:
  Shops(ShopPlace place, const ShopPlan& plan, uint64_t seed);

  // Lets the clients work while the place is open, and ends with their last call. The buckets must exist.
  Task<void> Work();
  // Judges all keys. Run it after Work() and all faults have ended.
  Task<void> Judge();
  // Judges the orders in `copy`, which was restored from a backup of `bucket`.
  Task<void> JudgeCopy(std::string bucket, std::string copy);
  // Returns the partitions that the clients have written to, if their buckets are versioned.
  std::vector<PartitionId> Partitions() const;

 private:
  ShopClient* NewClient();
  // Runs `step` again and again while the place is open. `pause` is a factor for the time between two steps.
  Task<void> Repeat(int pause, std::function<Task<void>(ShopClient*)> step);
  Task<void> WriteBesideReader(OrderWorkload* orders, ShopClient* writer);
  bool HasLevel() const;

  const ShopPlace place_;
  const uint64_t seed_;
  const int writers_;
  std::deque<ShopClient> clients_;
  ShopClient* const judge_ = NewClient();
  std::deque<OrderWorkload> orders_;
  std::deque<PurgeWorkload> purges_;
  std::optional<ClaimWorkload> claims_;
  TaskScope tasks_;  // Declared last, so that the coroutines are destroyed before the members that they use.
};

}  // namespace henge::sim
