#include "tests/sim/orders/world_shops.h"

#include <utility>

#include "tests/sim/orders/planted_orders.h"

namespace henge::sim {
namespace {

// The clients' usual pause is this fraction of the run's duration.
constexpr int kShopPausesOfRun = 100;
// Faults hold up most of the writers for most of the time.
constexpr int kWritersUnderFaults = 8;
constexpr Duration kVersionedShopTimeout = std::chrono::milliseconds(1500);
constexpr Duration kShopsEndWithin = std::chrono::seconds(300);

}  // namespace

WorldShops::WorldShops(const WorldOptions& options, TopologyPlace world, const Monitor& monitor, RunResult* result)
    : options_(options),
      world_(std::move(world)),
      monitor_(monitor),
      result_(*result),
      tracer_(world_.scheduler, "world", world_.serious) {
  tracer_.ShowLines(world_.show);
}

ShopPlan WorldShops::Plan() const {
  const TypedOptions& typed = options_.typed;
  if (typed.clients == 0) {
    ShopPlan plan{.purges = {{kAskedBucket, "{purge}"}, {kLwwBucket, "lww{purge}"}}};
    // A lost disk takes the leases and the retried writes that it has noted along.
    if (!options_.faults.wipe)
      plan.claims = {{"default", "claim"}, {kStrictBucket, "strict-claim"}, {kLwwBucket, "lww-claim"}};
    return plan;
  }
  // The network partitions and blackouts of the TypedWorkload aim at the partition of this tag.
  const std::string tag = typed.spread || typed.swaps ? "{ledger0}" : "";
  const auto until_alone = [this] {
    return options_.typed.strict || result_.typed.lone_tenures == 0 ? std::optional<uint64_t>(0) : std::nullopt;
  };
  return {.orders = {{kTypedBucket, tag + "shop", until_alone}},
          .writers = kWritersUnderFaults,
          .purges = {{kTypedBucket, tag + "purge", until_alone}}};
}

void WorldShops::Start() {
  const bool bug_allows =
      options_.bug == PlantedBug::kNone || IsBugOfShops(options_.bug) || options_.shops_with_any_bug;
  const bool is_typed = options_.typed.clients > 0;
  if (!options_.shops || !bug_allows) return;
  if (is_typed && world_.Newest()->state().FindBucket(kTypedBucket) == nullptr) return;
  const SimTime until = world_.scheduler.now() + options_.duration;
  ShopPlace place{.scheduler = world_.scheduler,
                  .network = world_.network,
                  .nodes = world_.nodes,
                  .ring = [this] { return world_.Newest(); },
                  .monitor = monitor_,
                  .tracer = tracer_,
                  .is_open = [this, until] { return world_.scheduler.now() < until; },
                  .violations = result_.violations,
                  .counts = result_.shops,
                  .timeout = is_typed ? options_.typed.timeout : kVersionedShopTimeout,
                  .think_time_mean = options_.duration / kShopPausesOfRun};
  tasks_.Spawn(shops_.emplace(std::move(place), Plan(), options_.seed).Work());
}

std::vector<PartitionId> WorldShops::Partitions() const {
  if (!shops_.has_value() || options_.typed.clients > 0) return {};
  return shops_->Partitions();
}

bool WorldShops::AwaitTasks() {
  const auto is_idle = [this] { return tasks_.running() == 0; };
  if (world_.scheduler.RunUntilTrue(is_idle, world_.scheduler.now() + kShopsEndWithin)) return true;
  result_.violations.push_back({"I17", "the clients of the shops don't end"});
  return false;
}

void WorldShops::Finish() {
  if (!shops_.has_value() || !AwaitTasks()) return;
  tasks_.Spawn(shops_->Judge());
  AwaitTasks();
}

}  // namespace henge::sim
