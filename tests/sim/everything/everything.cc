#include "tests/sim/everything/everything.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "tests/sim/everything/actors.h"
#include "tests/sim/orders/planted_orders.h"

namespace henge::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr uint64_t kHundredMegabits = 12'500'000;
constexpr size_t kDrawnTabletsMax = 8;
// How long the clients and tasks that are still running may take after the last fault ends.
constexpr Duration kTimeToEnd = seconds(180);
// A change of N takes about this long without faults.
constexpr Duration kReplicaChangeTime = seconds(2);

bool IsFault(Happening what) { return what >= Happening::kCrash; }

Task<void> RunEvent(Stage* stage, EverythingPlan::Event event) {
  co_await stage->Sleep(event.at);
  const std::string name = absl::StrCat(kHappeningNames[static_cast<size_t>(event.what)], " at n", event.node);
  stage->Log("Begins", name);
  stage->result.meetings.Begin(event.what);
  if (event.what == Happening::kLargeValue) {
    co_await WriteLargeValue(stage, event.node);
  } else if (IsFault(event.what)) {
    co_await RunFault(stage, event);
  } else {
    co_await RunTask(stage, event.what, event.node);
  }
  stage->result.meetings.End(event.what);
  stage->Log("Ends", name);
}

Task<void> SetUp(Stage* stage) {
  co_await CreateBuckets(stage);
  co_await FillBuckets(stage);
  if (!stage->plan.Has(Happening::kRestore)) co_return;
  co_await RunTask(stage, Happening::kBackup, /*node=*/0);
  // No client wrote during this backup, so the final checks need not restore it.
  stage->restored.insert(stage->backups.back());
}

// Adds changes of the replica count N to `plan`. Most runs with five nodes go from N = 3 to N = 5 and back. Other runs
// use random values of N.
void AddReplicaChanges(SimRandom random, EverythingPlan* plan) {
  if (!random.OneIn(3)) plan->nodes = 5;
  if (plan->nodes == 5 && !random.OneIn(3)) {
    plan->replica_changes = {{5}, {kReplicasDefault}};
  } else {
    if (random.OneIn(2)) plan->replicas = static_cast<uint32_t>(1 + random.Below(plan->nodes));
    for (uint32_t replicas = plan->replicas; plan->replica_changes.size() < 2;) {
      replicas = static_cast<uint32_t>(1 + (replicas + random.Below(plan->nodes - 1)) % plan->nodes);
      plan->replica_changes.push_back({replicas});
    }
  }
  for (EverythingPlan::ReplicaChange& change : plan->replica_changes) {
    if (random.OneIn(5)) change.aborts_after = random.Between(milliseconds(100), kReplicaChangeTime);
  }
  // The second change of N begins after most faults have ended. Each fault is therefore repeated later, to hit that
  // change too.
  for (EverythingPlan::Event event : std::vector(plan->events)) {
    event.at += random.Between(kReplicaChangeTime, 3 * kReplicaChangeTime);
    event.node = static_cast<int>(1 + random.Below(plan->nodes));
    if (IsFault(event.what)) plan->events.push_back(event);
  }
  plan->events.push_back({.what = Happening::kReplicaChange, .at = random.Between(Duration{0}, plan->duration / 2)});
}

Task<void> Judge(Stage* stage) {
  co_await JudgeBuckets(stage);
  if (stage->shops != nullptr) co_await stage->shops->Judge();
  co_await RestoreRemainingBackups(stage);
}

}  // namespace

EverythingPlan EverythingPlan::FromSeed(uint64_t seed, PlantedBug bug) {
  SimRandom random = SimRandom(seed).Split("everything");
  EverythingPlan plan{.seed = seed, .bug = bug};
  plan.nodes = static_cast<int>(3 + random.Below(3));
  plan.shards = static_cast<int>(1 + random.Below(2));
  // Most seeds divide the size of the largest value and the links' bandwidth by the same factor. That saves real time,
  // and a transfer takes the same virtual time.
  const uint64_t scale = random.OneIn(12) ? 1 : 16;
  plan.large_bytes = kTypedValueBytesMax / scale;
  plan.link_bytes_per_second = kHundredMegabits / scale * (random.OneIn(4) ? 10 : 1);
  plan.speeds = {.of_loop = random.Between(100, 1000) << 20, .of_disk = random.Between(30, 300) << 20};
  plan.flush_deletes_max = random.OneIn(4) ? 2000 : 0;
  plan.duration = random.Between(milliseconds(1000), milliseconds(2500));
  plan.client_timeout = random.Between(milliseconds(200), milliseconds(1500));
  const bool is_calm = random.OneIn(4);
  for (size_t kind = 0; kind < kHappeningNames.size(); ++kind) {
    const auto what = static_cast<Happening>(kind);
    if (what == Happening::kReplicaChange) continue;
    double chance = IsFault(what) ? 0.4 : 0.6;
    if (what == Happening::kMove) chance = plan.nodes > kReplicasDefault ? 0.25 : 0;
    if (is_calm && IsFault(what)) chance = 0;
    for (int count = 0; count < 2 && random.Chance(chance / (count + 1)); ++count) {
      plan.events.push_back({what, random.Between(Duration{0}, plan.duration),
                             random.Between(milliseconds(300), milliseconds(3000)),
                             static_cast<int>(1 + random.Below(plan.nodes))});
    }
  }
  // Random faults seldom break a link just while the nodes begin their parts of a backup, so some plans arrange that.
  const auto backup = std::ranges::find(plan.events, Happening::kBackup, &Event::what);
  if (!is_calm && backup != plan.events.end() && random.OneIn(2)) {
    plan.events.push_back({Happening::kBadLink, backup->at + milliseconds(30), milliseconds(300), backup->node});
  }
  // A run with a planted bug uses no tablets, because the seeds that reveal those bugs were chosen without tablets.
  SimRandom placing = random.Split("tablets");
  if (bug == PlantedBug::kNone && !placing.OneIn(3)) {
    plan.tablets = 1 + placing.Below(kDrawnTabletsMax);
    plan.other_tablets = 1 + (plan.tablets + placing.Below(kDrawnTabletsMax - 1)) % kDrawnTabletsMax;
    plan.tablet_splits = placing.OneIn(8) ? 0 : 3 + placing.Below(5);
  }
  // Few runs change N. Such a run moves all partitions twice, which takes several times as long as the rest of the run.
  SimRandom copying = random.Split("replicas");
  if (bug == PlantedBug::kUngatheredCopies || (bug == PlantedBug::kNone && copying.OneIn(8))) {
    AddReplicaChanges(copying.Split("changes"), &plan);
  }
  plan.has_shops = bug == PlantedBug::kNone || IsBugOfShops(bug);
  return plan;
}

bool EverythingPlan::Has(Happening what) const { return std::ranges::count(events, what, &Event::what) > 0; }

bool EverythingPlan::has_faults() const { return std::ranges::any_of(events, IsFault, &Event::what); }

std::string EverythingPlan::Describe() const {
  std::string text = absl::StrCat("nodes=", nodes, " shards=", shards, " tablets=", tablets, ",", other_tablets,
                                  " tablet_splits=", tablet_splits, " link=", link_bytes_per_second,
                                  " large=", large_bytes, " flush_deletes=", flush_deletes_max,
                                  " timeout_ms=", client_timeout / milliseconds(1), " replicas=", replicas);
  for (const ReplicaChange& change : replica_changes) {
    absl::StrAppend(&text, ",", change.replicas, change.aborts_after > Duration{0} ? "(aborted)" : "");
  }
  text += " |";
  for (const Event& event : events) {
    absl::StrAppend(&text, " ", kHappeningNames[static_cast<size_t>(event.what)], ":n", event.node, "@",
                    event.at / milliseconds(1));
    if (IsFault(event.what)) absl::StrAppend(&text, "+", event.lasts / milliseconds(1));
  }
  return text;
}

RunResult RunEverything(const EverythingPlan& plan, std::function<void(const std::string&)> show) {
  Stage stage(plan, std::move(show));
  stage.Start("the set-up", SetUp(&stage));
  if (stage.AwaitActors(kTimeToEnd)) {
    Duration busy = plan.duration;
    for (const EverythingPlan::Event& event : plan.events) {
      stage.Start(kHappeningNames[static_cast<size_t>(event.what)], RunEvent(&stage, event));
      busy = std::max(busy, event.at + (IsFault(event.what) ? event.lasts : milliseconds(500)));
    }
    stage.clients_until = stage.now() + busy + milliseconds(300);
    StartClients(&stage);
    if (plan.has_shops) OpenShops(&stage);
    if (plan.tablet_splits > 0) stage.Start("the splits of tablets", SplitTablets(&stage));
    stage.scene.Run(busy + milliseconds(100));
    StartStoppedNodes(&stage);
    if (stage.AwaitActors(kTimeToEnd)) {
      stage.Start("the last reads", Judge(&stage));
      if (plan.tablet_splits > 0) stage.Start("the erasure of former tablets", AwaitEndOfSplits(&stage));
      stage.AwaitActors(kTimeToEnd);
    }
  }
  const bool fills_disk = plan.Has(Happening::kFullDisk);
  for (const std::string& trouble : stage.scene.Troubles(fills_disk ? "DiskClassChanged" : "")) {
    if (!fills_disk || !absl::StrContains(trouble, "StoreFailed")) stage.Report("I5", trouble);
  }
  for (const Violation& violation : stage.moves.violations()) stage.result.violations.push_back(violation);
  stage.result.replicas_raised = stage.moves.raised();
  stage.result.replicas_lowered = stage.moves.lowered();
  stage.result.seed = plan.seed;
  stage.result.events = stage.scene.scheduler().executed();
  stage.result.fingerprint = stage.scene.scheduler().Unseed();
  return stage.result;
}

}  // namespace henge::sim
