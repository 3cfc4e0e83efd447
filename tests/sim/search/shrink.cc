#include "tests/sim/search/shrink.h"

#include <algorithm>
#include <utility>

namespace henge::sim {
namespace {

// TurnOff and Halve return whether they changed any field.
template <class... Fields>
bool TurnOff(Fields&... fields) {
  return std::max({std::exchange(fields, Fields{}) != Fields{}...});
}

template <class... Counts>
bool Halve(Counts&... counts) {
  return std::max({std::exchange(counts, (counts + 1) / 2) > 1 ...});
}

struct Reduction {
  const char* name;
  bool (*apply)(WorldOptions& o);
};

// The ways to simplify a run, most effective first. No reduction removes a setting that a checker relies on, such as
// the quorum sizes of a run with a lost disk.
constexpr Reduction kReductions[] = {
    {"no-moves", [](auto& o) { return TurnOff(o.topology.orders, o.topology.joins); }},
    {"no-faults", [](auto& o) { return TurnOff(o.faults.events); }},
    {"no-backups", [](auto& o) { return TurnOff(o.backups); }},
    {"no-bucket-changes", [](auto& o) { return TurnOff(o.state.changes); }},
    {"no-main-workload", [](auto& o) { return TurnOff(o.workload.ops_per_client); }},
    {"no-lww", [](auto& o) { return TurnOff(o.lww.clients); }},
    {"no-strict", [](auto& o) { return TurnOff(o.strict.clients); }},
    {"no-replaces", [](auto& o) { return TurnOff(o.replaces.clients); }},
    {"no-updates", [](auto& o) { return TurnOff(o.updates.clients); }},
    {"no-typed", [](auto& o) { return TurnOff(o.typed.clients); }},
    {"no-shops", [](auto& o) { return TurnOff(o.shops); }},
    {"no-locks", [](auto& o) { return TurnOff(o.sequenced.lockers); }},
    {"no-watches", [](auto& o) { return TurnOff(o.sequenced.watchers); }},
    {"no-expiry", [](auto& o) { return TurnOff(o.workload.expiring, o.sequenced.expiring); }},
    {"no-touches", [](auto& o) { return TurnOff(o.workload.touches, o.lww.touches, o.strict.touches); }},
    {"clean-links", [](auto& o) { return TurnOff(o.link.loss, o.link.duplicate, o.link.reorder); }},
    {"no-power-loss", [](auto& o) { return TurnOff(o.faults.crashes, o.faults.blackouts, o.blackout_at_rest); }},
    {"no-restarts", [](auto& o) { return TurnOff(o.faults.kills, o.faults.clean_restarts, o.faults.releases); }},
    {"no-lost-disk", [](auto& o) { return TurnOff(o.faults.wipe, o.faults.old_disk); }},
    {"no-disk-errors", [](auto& o) { return TurnOff(o.faults.sync_failures, o.faults.full_disks); }},
    {"no-partitions",
     [](auto& o) { return TurnOff(o.faults.partitions, o.faults.opening_partition, o.faults.flapping); }},
    {"no-splits", [](auto& o) { return TurnOff(o.typed.splits, o.sequenced.splits); }},
    {"no-pauses", [](auto& o) { return TurnOff(o.faults.pauses, o.faults.slow_nodes); }},
    {"no-clock-jumps", [](auto& o) { return TurnOff(o.faults.clock_jumps); }},
    {"half-faults", [](auto& o) { return Halve(o.faults.events, o.topology.orders, o.state.changes); }},
    {"half-clients",
     [](auto& o) {
       return Halve(o.workload.clients, o.lww.clients, o.strict.clients, o.updates.clients, o.sequenced.clients,
                    o.typed.clients);
     }},
    {"half-keys",
     [](auto& o) {
       return Halve(o.workload.keys, o.lww.keys, o.strict.keys, o.updates.keys, o.sequenced.keys, o.typed.ledgers);
     }},
    {"half-operations",
     [](auto& o) {
       return Halve(o.workload.ops_per_client, o.lww.ops_per_client, o.strict.ops_per_client,
                    o.updates.changes_of_each);
     }},
    {"half-time",
     [](auto& o) { return o.duration > std::chrono::milliseconds(500) && (o.duration /= 2) > Duration(0); }},
    {"one-shard", [](auto& o) { return std::exchange(o.shards, 1) > 1; }},
    {"node-less", [](auto& o) { return !o.Moves() && o.nodes > std::max(3U, o.replicas) && --o.nodes > 0; }},
};

}  // namespace

bool Reduce(const std::string& name, WorldOptions* options) {
  const auto* found = std::ranges::find(kReductions, name, &Reduction::name);
  if (found != std::end(kReductions)) found->apply(*options);
  return found != std::end(kReductions);
}

std::vector<std::string> Shrink(WorldOptions options, const std::function<bool(const WorldOptions&)>& fails) {
  std::vector<std::string> kept;
  // Any change of the options reorders the run's events. So whenever a reduction is kept, all reductions that had made
  // the failure disappear are tried again.
  for (size_t next = 0, useless = 0; useless < std::size(kReductions); ++next, ++useless) {
    const Reduction& reduction = kReductions[next % std::size(kReductions)];
    for (WorldOptions smaller = options; reduction.apply(smaller) && fails(smaller); useless = 0) {
      options = smaller;
      kept.emplace_back(reduction.name);
    }
  }
  return kept;
}

}  // namespace henge::sim
