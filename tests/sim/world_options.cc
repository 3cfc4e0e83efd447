#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/model/ring/bucket_changes.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/sim/world.h"

namespace henge::sim {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

// `calm`: one cut and at most three further faults. Most failures of such systems need no more.
FaultOptions DrawFaults(SimRandom& random, bool calm) {
  FaultOptions f;
  f.crashes = random.Chance(0.6);
  f.kills = random.Chance(0.4);
  f.clean_restarts = random.Chance(0.3);
  f.wipe = random.Chance(0.2);
  f.partitions = random.Chance(0.7);
  f.pauses = random.Chance(0.3);
  f.clock_jumps = random.Chance(0.3);
  f.sync_failures = random.Chance(0.2);
  f.blackouts = random.Chance(0.15);
  f.flapping = random.Chance(0.3);
  f.slow_nodes = random.Chance(0.3);
  f.full_disks = random.Chance(0.15);
  f.opening_partition = calm;
  f.old_disk = f.wipe && SimRandom(random.seed()).Split("old-disk").Chance(0.4);
  f.events = static_cast<int>(calm ? random.Below(4) : 4 + random.Below(12));
  return f;
}

SimLinkOptions DrawLink(SimRandom& random) {
  SimLinkOptions link;
  link.delay_min = microseconds(20 + random.Below(200));
  link.delay_mean = microseconds(50 + random.Below(2000));
  if (random.Chance(0.5)) link.loss = random.Unit() * 0.05;
  if (random.Chance(0.5)) link.duplicate = random.Unit() * 0.1;
  if (random.Chance(0.5)) link.reorder = random.Unit() * 0.2;
  return link;
}

WorkloadOptions DrawWorkload(SimRandom& random, bool wipe) {
  WorkloadOptions w;
  w.clients = static_cast<int>(1 + random.Below(6));
  w.keys = static_cast<int>(1 + random.Below(8));
  w.ops_per_client = static_cast<int>(20 + random.Below(60));
  w.blind_puts = static_cast<uint32_t>(random.Below(40));
  w.deletes = random.Chance(0.7) ? static_cast<uint32_t>(random.Below(30)) : 0;
  w.plain_deletes = random.Chance(0.5) ? 5 : 0;
  w.think_time_mean = milliseconds(1 + random.Below(40));
  w.timeout = milliseconds(300 + random.Below(2000));
  w.strict_reads = random.Chance(0.3) ? 50 : 0;
  if (random.Chance(0.1)) w.padding_large = 20000;
  // A wiped disk may take an acknowledged write of a single node with it, so W=1 is only for runs without one.
  if (random.Chance(0.2)) {
    w.w = wipe ? 3 : 1;
    w.r = wipe ? 1 : 3;
  }
  return w;
}

// A workload whose every key is a register (I20): R + W > N.
WorkloadOptions DrawStrict(SimRandom random, bool wipe) {
  struct Quorums {
    uint32_t w, r;
  };
  constexpr Quorums kAny[] = {{0, 0}, {2, 2}, {3, 1}, {1, 3}, {2, 3}};
  // In runs with a lost disk, each acknowledged or shown value needs a second copy. That may lie on an owner that is
  // down (P15).
  constexpr Quorums kWiped[] = {{3, 1}, {2, 2}};
  WorkloadOptions w = DrawWorkload(random, wipe);
  const Quorums q = wipe ? kWiped[random.Below(std::size(kWiped))] : kAny[random.Below(std::size(kAny))];
  w.strict = true;
  w.w = q.w, w.r = q.r;
  w.bucket = random.Chance(0.4) ? kStrictBucket : kAskedBucket;
  w.first_client = 70;
  w.clients = std::min(w.clients, 4);
  w.keys = std::min(w.keys, 4);
  w.plain_deletes = 0;
  // Many strict requests fail on the wrong side of a cut. With short timeouts, clients try more of them.
  w.timeout = milliseconds(150 + random.Below(500));
  w.ops_per_client *= 2;
  w.one_writer = random.Chance(0.4);
  if (w.bucket == kAskedBucket && random.Chance(0.4)) w.sloppy_writes = 25;
  return w;
}

// Clients that count. Some of them often ask other nodes than the first owner, as after a failure.
UpdateWorkloadOptions DrawUpdates(SimRandom random) {
  UpdateWorkloadOptions u;
  u.bucket = kStrictBucket;
  u.clients = static_cast<int>(2 + random.Below(5));
  u.keys = static_cast<int>(1 + random.Below(3));
  u.changes_of_each = static_cast<int>(10 + random.Below(30));
  u.elsewhere = random.Chance(0.5) ? 0.3 * random.Unit() : 0;
  u.timeout = milliseconds(1000 + random.Below(5000));
  u.think_time_mean = milliseconds(1 + random.Below(40));
  return u;
}

// From a millisecond to some seconds.
Duration DrawClocksApart(SimRandom random) { return milliseconds(uint64_t{1} << random.Below(13)); }

// In half of the runs gossip is so fast that nodes are found dead, and alive again, within a few seconds.
SwimSettings DrawGossip(SimRandom random) {
  SwimSettings gossip;
  if (random.Chance(0.5)) return gossip;
  gossip.probe_interval = milliseconds(100 + random.Below(300));
  gossip.probe_timeout = gossip.probe_interval * 2 / 5;
  gossip.gossip_interval = gossip.probe_interval / 4;
  gossip.push_pull_interval = seconds(5);
  gossip.suspicion.min = gossip.probe_interval;
  gossip.suspicion.max = 4 * gossip.probe_interval;
  return gossip;
}

// One seed in twelve moves data. More would take time from the other faults.
constexpr double kChurnShare = 0.08;
constexpr double kHotKeysShare = 0.15;  // of these
// RocksDB takes no lower limit. It then opens two tables at its start.
constexpr int kOpenFilesFewest = 20;
// One seed in eight has backups.
constexpr double kBackupShare = 0.125;
// One seed in six has values that expire. Moves are left out: their runs take long as it is.
constexpr double kExpiringShare = 0.17;
// One seed in seven counts: half of those that may (update_workload.h).
constexpr double kUpdatesShare = 0.5;

Profile DrawProfile(SimRandom random) {
  if (!random.Chance(kChurnShare)) return Profile::kDrawn;
  return random.Chance(kHotKeysShare) ? Profile::kHotKeys : Profile::kChurn;
}

// Operators change the topology all the time. The run is long enough for moves to end among the other faults.
void AddChurn(SimRandom random, WorldOptions* o) {
  o->nodes = static_cast<uint32_t>(4 + random.Below(2));
  o->duration = std::max<Duration>(o->duration, milliseconds(6000 + random.Below(8000)));
  o->topology.orders = static_cast<int>(3 + random.Below(8));
  o->topology.moves.pause = milliseconds(30 + random.Below(200));
  o->topology.moves.answer_time = milliseconds(300);
  o->topology.moves.under_way_max = o->topology.moves.under_way_small_max = size_t{1024} << random.Below(5);
  o->topology.moves.gather_time = 2 * o->topology.moves.pause;
  o->topology.sides_shrink = random.Chance(0.2);
  o->topology.joins = static_cast<int>(1 + SimRandom(o->seed).Split("joins").Below(2));
}

// Riak lost writes by this recipe: members come and go under load, with few keys, many clients and quorums everywhere.
void HeatKeys(SimRandom random, WorldOptions* o) {
  o->workload = {.bucket = kStrictBucket, .clients = 40, .keys = 10, .ops_per_client = 8};
  o->workload.strict = true;
  o->workload.blind_puts = static_cast<uint32_t>(random.Below(20));
  o->workload.plain_deletes = 0;
  o->workload.timeout = seconds(1);
  o->faults.wipe = false;
  o->strict.clients = o->lww.clients = 0;
}

// Nothing but ranges and the writes that they list. The ledger's chains allow no write that is repeated.
void ListRanges(SimRandom random, WorldOptions* o) {
  o->duration = milliseconds(3000 + random.Below(4000));
  if (random.Chance(0.5)) AddChurn(random.Split("churn"), o);
  o->range_clients = static_cast<int>(2 + random.Below(3));
  o->link.duplicate = 0;
  o->faults.partitions = true;
  // No strict read can tell that an owner's disk is an old copy, and the former release has no ranges.
  o->faults.old_disk = o->faults.releases = false;
  o->workload = {.clients = 1, .keys = 1, .ops_per_client = 0};
  o->lww.clients = o->strict.clients = o->updates.clients = 0;
  o->backups = 0;
}

void AddUpdates(SimRandom random, WorldOptions* o) {
  // An updater starts from the newest of several versions, which a clock that is off by hours can't tell.
  const bool may = !o->faults.wipe && !o->faults.clock_jumps && o->link.duplicate == 0;
  if (!may || !random.Chance(kUpdatesShare)) return;
  o->updates = DrawUpdates(random.Split("options"));
  o->clocks_apart = DrawClocksApart(random.Split("clocks"));
  if (o->Moves()) o->updates.think_time_mean = o->duration / o->updates.changes_of_each;
}

// Nothing but updates, and many faults of the kinds that let a client ask another node.
void CountOnly(SimRandom random, WorldOptions* o) {
  o->duration = milliseconds(3000 + random.Below(5000));
  o->link.duplicate = 0;
  o->faults = {.crashes = true, .kills = true, .clean_restarts = true, .partitions = true};
  o->faults.flapping = o->faults.slow_nodes = o->faults.pauses = true;
  o->faults.events = static_cast<int>(8 + random.Below(16));
  o->workload = {.clients = 1, .keys = 1, .ops_per_client = 0};
  o->lww.clients = o->strict.clients = 0;
  o->state.changes = o->backups = 0;
  o->updates = DrawUpdates(random.Split("options"));
  o->updates.think_time_mean = o->duration / o->updates.changes_of_each;
  o->clocks_apart = DrawClocksApart(random.Split("clocks"));
}

// The calls that most programs make, under many faults. A fifth of the runs moves data.
void WritePlainly(SimRandom random, WorldOptions* o) {
  const FaultOptions drawn = o->faults;
  CountOnly(random.Split("count"), o);
  if (random.OneIn(5)) AddChurn(random.Split("churn"), o);
  o->faults.wipe = drawn.wipe && !o->Moves();
  o->faults.clock_jumps = drawn.clock_jumps;
  o->faults.sync_failures = drawn.sync_failures;
  o->faults.full_disks = drawn.full_disks;
  o->updates.bucket = "default";
  if (o->faults.wipe || o->faults.clock_jumps) o->updates.clients = 0;  // as in AddUpdates
  o->replaces = {.clients = static_cast<int>(2 + random.Below(5)),
                 .elsewhere = random.Chance(0.7) ? random.Unit() : 0,
                 .timeout = milliseconds(700 + random.Below(3000))};
  o->replaces.think_time_mean = o->duration * o->replaces.clients / (4 * o->replaces.keys);
}

// Linearizable keys, locks and watches under all faults that they are to survive. A third of the runs moves data.
void Sequence(SimRandom random, WorldOptions* o) {
  constexpr uint32_t kReplicas[] = {1, 2, 3, 3, 3, 5, 5};
  o->duration = milliseconds(2000 + random.Below(4000));
  if (random.OneIn(5)) AddChurn(random.Split("churn"), o);
  o->replicas = kReplicas[random.Below(std::size(kReplicas))];
  if (o->replicas == 5) o->nodes = o->Moves() ? 6 : 5;
  o->converge_alone = false;  // watchers read
  // gRPC repeats no request. A copy of one whose comparison has failed would be a second request, and may succeed.
  o->link.duplicate = 0;
  o->faults.old_disk = o->faults.releases = false;
  o->faults.events = static_cast<int>(2 + random.Below(20));
  // A lost machine takes a disk along, too. Each key must keep a copy.
  o->faults.wipe = random.OneIn(3) && o->replicas > 1;
  if (o->replicas == 1 || o->faults.wipe) o->topology.joins = 0;
  o->workload = {.clients = 2, .keys = 3, .ops_per_client = 15};
  o->workload.think_time_mean = o->duration / o->workload.ops_per_client;
  o->lww.clients = o->strict.clients = o->updates.clients = 0;
  if (o->Moves()) o->backups = 0;
  o->clocks_apart = DrawClocksApart(random.Split("clocks"));
  o->sequenced = {.clients = static_cast<int>(2 + random.Below(4)),
                  .keys = static_cast<int>(1 + random.Below(4)),
                  .lockers = static_cast<int>(random.Below(5)),
                  .locks = static_cast<int>(1 + random.Below(2)),
                  .watchers = static_cast<int>(random.Below(4)),
                  .elsewhere = random.Chance(0.7) ? 0.6 * random.Unit() : 0,
                  .expiring = random.Chance(0.5) ? 0.3 : 0,
                  .timeout = milliseconds(700 + random.Below(3000)),
                  .think_time_mean = o->duration / (20 + random.Below(80)),
                  .splits = random.OneIn(2),
                  .timely = !o->faults.clock_jumps};
}

void UseTypes(SimRandom random, Profile profile, WorldOptions* o) {
  Sequence(random.Split("cluster"), o);
  o->sequenced = {};
  o->duration += milliseconds(random.Below(6000));
  o->typed = {.clients = static_cast<int>(3 + random.Below(6)),
              .ledgers = static_cast<int>(1 + random.Below(2)),
              .collections = profile == Profile::kCollections,
              .spread = random.OneIn(2),
              .strict = random.OneIn(4),
              .splits = random.OneIn(2),
              .timeout = milliseconds(700 + random.Below(2000)),
              .think_time_mean = o->duration / (30 + random.Below(100))};
  if (profile == Profile::kCaches) o->typed.cache_bytes = 300 + random.Below(2000);
  if (SimRandom hashes = random.Split("hashes"); profile == Profile::kCaches && hashes.OneIn(2)) {
    o->typed.cached_hashes = static_cast<int>(2 + hashes.Below(3));
    o->typed.think_time_mean /= 4;
    // The least has room for one full hash. In the greatest, a hash is loaded in one step.
    o->typed.cache_bytes = size_t{52'000} << hashes.Below(1 + hashes.Below(5));
  }
  // Its only copy would go with a lost disk.
  if (!o->typed.strict && !o->faults.wipe && o->topology.joins == 0 && random.OneIn(2)) o->typed.write_quorum = 1;
  if (random.OneIn(2)) o->typed.blackouts = static_cast<int>(1 + random.Below(3));
  o->typed.upgrades = !o->Moves() && random.OneIn(5);
  SimRandom tablets = random.Split("tablets");
  if ((!o->typed.upgrades || profile == Profile::kSwaps) && !tablets.OneIn(3)) o->typed.tablets = 1 + tablets.Below(6);
  if (profile != Profile::kSwaps) return;
  o->typed.swaps = true;
  o->typed.collections = random.OneIn(2);
  o->typed.spread = random.OneIn(8);
  o->typed.upgrades = false;
}

// N stays between three and five, where each key outlasts a lost disk. Quorums that are named would stop overlapping.
bool MayChangeReplicas(const WorldOptions& o) {
  const auto names_quorums = [](const WorkloadOptions& w) { return w.clients > 0 && (w.w != 0 || w.r != 0); };
  return o.Moves() && o.replicas == kReplicasDefault && !names_quorums(o.workload) && !names_quorums(o.lww) &&
         !names_quorums(o.strict);
}

}  // namespace

std::optional<Profile> ParseProfile(std::string_view name) {
  if (name == "churn") return Profile::kChurn;
  if (name == "hot-keys") return Profile::kHotKeys;
  if (name == "updates") return Profile::kUpdates;
  if (name == "ranges") return Profile::kRanges;
  if (name == "plain-writes") return Profile::kPlainWrites;
  if (name == "linearizable") return Profile::kLinearizable;
  if (name == "typed") return Profile::kTyped;
  if (name == "collections") return Profile::kCollections;
  if (name == "caches") return Profile::kCaches;
  if (name == "swaps") return Profile::kSwaps;
  if (name == "everything") return Profile::kEverything;
  if (name == "messages") return Profile::kMessages;
  return std::nullopt;
}

WorldOptions WorldOptions::FromSeed(uint64_t seed, Profile profile) {
  SimRandom random = SimRandom(seed).Split("options");
  WorldOptions o;
  o.seed = seed;
  o.is_everything = profile == Profile::kEverything;
  o.is_messages = profile == Profile::kMessages;
  if (o.is_everything || o.is_messages) return o;
  const bool calm = random.Chance(0.5);
  // With more nodes than owners there are fallbacks.
  SimRandom nodes = SimRandom(seed).Split("nodes");
  o.nodes = nodes.Chance(0.4) ? 5 : static_cast<uint32_t>(3 + nodes.Below(2));
  o.shards = static_cast<int>(1 + random.Below(2));
  o.duration = milliseconds(500 + random.Below(3000));
  // Some runs are long, so that gossip finds dead nodes before the heal.
  const bool is_long = SimRandom(seed).Split("long").Chance(0.15);
  if (is_long) o.duration *= 4;
  o.link = DrawLink(random);
  o.faults = DrawFaults(random, calm);
  o.workload = DrawWorkload(random, o.faults.wipe);
  o.workload.server_deletes = o.link.duplicate == 0;
  o.blackout_at_rest = SimRandom(seed).Split("rest").Chance(0.25);
  o.converge_alone = SimRandom(seed).Split("entropy").Chance(0.35);
  o.gossip = DrawGossip(SimRandom(seed).Split("gossip"));
  SimRandom hints = SimRandom(seed).Split("hint-room");
  if (hints.Chance(0.3)) o.hint_bytes_max = 256 << hints.Below(6);
  if (SimRandom(seed).Split("open-files").Chance(0.3)) o.open_files_max = kOpenFilesFewest;
  SimRandom lww = SimRandom(seed).Split("lww");
  if (lww.Chance(0.25)) {
    o.lww = DrawWorkload(lww, o.faults.wipe);
    o.lww.bucket = kLwwBucket;
    o.lww.first_client = 50;
    o.lww.keys = std::min(o.lww.keys, 4);
    o.lww.clients = std::min(o.lww.clients, 3);
    o.lww.plain_deletes = 0;
  }
  SimRandom strict = SimRandom(seed).Split("strict");
  // No strict read can tell that an owner's disk is an old copy.
  if (strict.Chance(0.4) && !o.faults.old_disk) o.strict = DrawStrict(strict, o.faults.wipe);
  SimRandom touching = SimRandom(seed).Split("touches");
  const auto touches = touching.Chance(0.5) ? static_cast<uint32_t>(touching.Below(80)) : 0;
  if (profile == Profile::kDrawn) profile = DrawProfile(SimRandom(seed).Split("profile"));
  if (profile == Profile::kChurn || profile == Profile::kHotKeys) AddChurn(SimRandom(seed).Split("churn"), &o);
  if (profile == Profile::kHotKeys) HeatKeys(SimRandom(seed).Split("hot-keys"), &o);
  for (WorkloadOptions* w : {&o.workload, &o.lww, &o.strict}) {
    w->refusals_are_final = o.link.duplicate == 0;
    w->touches = touches;
    if (is_long) w->think_time_mean *= 4;
    if (o.Moves()) w->think_time_mean = o.duration / w->ops_per_client;
  }
  // A lost disk could let the former release start again.
  o.faults.releases = !o.faults.wipe && !o.Moves() && SimRandom(seed).Split("releases").Chance(0.15);
  SimRandom backups = SimRandom(seed).Split("backups");
  if (backups.Chance(kBackupShare) && !o.Moves()) o.backups = static_cast<int>(1 + backups.Below(3));
  SimRandom expiring = SimRandom(seed).Split("expiring");
  if (expiring.Chance(kExpiringShare) && !o.Moves()) {
    o.workload.expiring = static_cast<uint32_t>(20 + expiring.Below(60));
  }
  SimRandom state = SimRandom(seed).Split("state-options");
  if (state.Chance(0.5)) o.state.changes = static_cast<int>(1 + state.Below(12));
  SimRandom updates = SimRandom(seed).Split("update-options");
  profile == Profile::kUpdates ? CountOnly(updates, &o) : AddUpdates(updates, &o);
  if (profile == Profile::kRanges) ListRanges(SimRandom(seed).Split("range-options"), &o);
  if (profile == Profile::kPlainWrites) WritePlainly(SimRandom(seed).Split("plain-options"), &o);
  if (profile == Profile::kLinearizable) Sequence(SimRandom(seed).Split("sequence-options"), &o);
  if (profile >= Profile::kTyped) UseTypes(SimRandom(seed).Split("typed-options"), profile, &o);
  o.shops = profile == Profile::kRanges || profile == Profile::kPlainWrites || profile == Profile::kTyped ||
            profile == Profile::kSwaps;
  o.topology.changes_replicas = MayChangeReplicas(o) && !SimRandom(seed).Split("replicas").OneIn(3);
  return o;
}

TypedOptions WorldOptions::Typed() const {
  TypedOptions used = typed;
  if (bug != PlantedBug::kNone) used.tablets = 0;
  return used;
}

ClusterState WorldOptions::FirstState() const {
  std::vector<InitialMember> members;
  for (uint32_t i = 1; i <= nodes; ++i) {
    const std::string host = absl::StrCat("n", i);
    members.push_back({host, absl::StrCat(host, ":7400"), absl::StrCat(host, ":7401"), "", 100});
  }
  const ClusterState state = *MakeInitialState(absl::StrCat("sim-", nodes), replicas, std::move(members));
  const ClusterState with_lww = *CreateBucket(state, kLwwBucket, ConflictPolicy::kLastWriterWins, {});
  const ClusterState with_asked = *CreateBucket(with_lww, kAskedBucket, ConflictPolicy::kSiblings, {});
  return *CreateBucket(with_asked, kStrictBucket, ConflictPolicy::kSiblings, {.mode = BucketMode::kStrict});
}

std::string WorldOptions::Describe() const {
  const auto us = [](Duration d) { return std::chrono::duration_cast<microseconds>(d).count(); };
  return absl::StrCat(
      "nodes=", nodes, " replicas=", replicas, topology.changes_replicas ? ",changing" : "", " shards=", shards,
      " duration_ms=", us(duration) / 1000, " | link: delay_us=", us(link.delay_min), "+", us(link.delay_mean),
      " loss=", link.loss, " duplicate=", link.duplicate, " reorder=", link.reorder,
      " | faults: events=", faults.events, faults.crashes ? " crashes" : "", faults.kills ? " kills" : "",
      faults.clean_restarts ? " clean-restarts" : "", faults.blackouts ? " blackouts" : "",
      faults.old_disk ? " old-disk"
      : faults.wipe   ? " wipe"
                      : "",
      faults.partitions ? " partitions" : "", faults.opening_partition ? " opening-partition" : "",
      faults.flapping ? " flapping" : "", faults.slow_nodes ? " slow-nodes" : "",
      faults.full_disks ? " full-disks" : "", faults.pauses ? " pauses" : "", faults.clock_jumps ? " clock-jumps" : "",
      faults.sync_failures ? " sync-failures" : "", faults.releases ? " releases" : "",
      " | workload: clients=", workload.clients, " keys=", workload.keys, " ops=", workload.ops_per_client,
      " blind=", workload.blind_puts, " deletes=", workload.deletes, " touches=", workload.touches,
      " expiring=", workload.expiring, " w=", workload.w, " r=", workload.r,
      " timeout_ms=", us(workload.timeout) / 1000, " think_ms=", us(workload.think_time_mean) / 1000,
      strict.clients == 0
          ? ""
          : absl::StrCat(" | strict: bucket=", strict.bucket, " clients=", strict.clients, " keys=", strict.keys,
                         " w=", strict.w, " r=", strict.r, strict.one_writer ? " one-writer" : "",
                         " sloppy_writes=", strict.sloppy_writes, " |"),
      updates.clients == 0 ? ""
                           : absl::StrCat(" | updates: clients=", updates.clients, " keys=", updates.keys,
                                          " changes=", updates.changes_of_each, " elsewhere=", updates.elsewhere,
                                          " timeout_ms=", us(updates.timeout) / 1000,
                                          " clocks_apart_ms=", us(clocks_apart) / 1000, " |"),
      typed.clients == 0
          ? ""
          : absl::StrCat(" | typed: clients=", typed.clients, " spread=", typed.spread, " tablets=", Typed().tablets,
                         " strict=", typed.strict, " w=", typed.write_quorum, " splits=", typed.splits,
                         " blackouts=", typed.blackouts, " upgrades=", typed.upgrades, " |"),
      sequenced.clients == 0 ? ""
                             : absl::StrCat(" | linearizable: clients=", sequenced.clients, " keys=", sequenced.keys,
                                            " lockers=", sequenced.lockers, " watchers=", sequenced.watchers,
                                            " elsewhere=", sequenced.elsewhere, " expiring=", sequenced.expiring, " |"),
      shops ? " shops" : "", blackout_at_rest ? " blackout-at-rest" : "", converge_alone ? " converge-alone" : "",
      " large=", workload.padding_large, " state_changes=", state.changes, " topology_orders=", topology.orders,
      " joins=", topology.joins, " backups=", backups, " hint_bytes=", hint_bytes_max, " open_files=", open_files_max,
      " | gossip: probe_ms=", us(gossip.probe_interval) / 1000);
}

}  // namespace henge::sim
