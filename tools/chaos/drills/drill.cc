#include "tools/chaos/drills/drill.h"

#include <algorithm>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tools/chaos/cluster/convergence.h"
#include "tools/chaos/drills/everything_drill.h"
#include "tools/chaos/drills/site_drills.h"
#include "tools/chaos/drills/topology_drills.h"

namespace henge::chaos {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr LinkRule kCut{.cut = true};
constexpr LinkRule kSlowLink{.delay = milliseconds(200)};
constexpr std::chrono::minutes kClockJump{10};
constexpr seconds kNoticeTime{60};
// Wiping a disk waits twice for the replicas to catch up, so the drill `random` picks that fault only if this much time
// is left.
constexpr seconds kTimeLeftForWipe{60};
// In the drill that repeatedly kills all nodes, one round in this many is a plain kill: it blocks no link first, and
// restarts all nodes together.
constexpr int kRoundsOfPlainKill = 3;

Nodes Victim(const Stage& stage) { return {stage.order[0]}; }
Nodes Others(const Stage& stage) { return Without(stage.order, Victim(stage)); }
std::string VictimName(const Stage& stage) { return NodeName(stage.order[0]); }
Micros Between(Stage& stage, milliseconds least, milliseconds most) {
  return least + milliseconds(stage.random.Below((most - least).count()));
}

absl::Status StrikeNodes(Stage& stage, const char* verb, const Nodes& nodes, Blow blow, Micros time) {
  return stage.Inflict(absl::StrCat(verb, " ", NodeNames(nodes)), time,
                       [&] { return stage.cluster.Strike(nodes, blow); });
}

absl::Status Partition(Stage& stage, const Nodes& one, const Nodes& other, Micros time) {
  return stage.Inflict(absl::StrCat("partition ", NodeNames(one), " | ", NodeNames(other)), time,
                       [&] { return stage.cluster.SetBothWays(one, other, kCut); });
}

// Injects `faults` into the machine of the first node in stage.order, and waits until `noticed` holds for that node's
// status. A fault that has no effect, as with a statically linked henged, would make the drill pass without testing
// anything.
absl::Status BreakMachine(Stage& stage, MachineFaults faults, const std::function<bool(const NodeStatus&)>& noticed) {
  HENGE_RETURN_IF_ERROR(stage.local().SetMachineFaults(stage.order[0], faults));
  return AwaitCondition(kNoticeTime, [&] {
    const auto status = FetchNodeStatus(stage.cluster.ClientAddress(stage.order[0]), {seconds(2), stage.cluster.tls()});
    // A node that waits for disk space has closed its ports.
    const bool waits = faults.disk_is_full != 0 && absl::IsUnavailable(status.status());
    return waits || (status.ok() && noticed(*status)) ? "" : VictimName(stage) + " has not noticed the fault";
  });
}

absl::Status AwaitReadiness(const Stage& stage) {
  return AwaitNodes(stage.cluster.ClientAddresses(), kNoticeTime, stage.cluster.tls(), &NodeStatus::not_ready);
}

absl::Status KillOne(Stage& stage) { return StrikeNodes(stage, "kill", Victim(stage), Blow::kKill, stage.length); }
absl::Status PauseOne(Stage& stage) { return StrikeNodes(stage, "pause", Victim(stage), Blow::kPause, stage.length); }
absl::Status KillAll(Stage& stage) { return StrikeNodes(stage, "kill", stage.order, Blow::kKill, stage.length / 4); }
absl::Status Isolate(Stage& stage) { return Partition(stage, Victim(stage), Others(stage), stage.length); }
absl::Status PartPair(Stage& stage) { return Partition(stage, Victim(stage), {stage.order[1]}, stage.length); }

absl::Status Split(Stage& stage) {
  const Nodes minority(stage.order.begin(), stage.order.begin() + std::ssize(stage.order) / 2);
  return Partition(stage, minority, Without(stage.order, minority), stage.length);
}

absl::Status BlockOneWay(Stage& stage) {
  return stage.Inflict(absl::StrCat("block ", VictimName(stage), " to ", NodeName(stage.order[1])), stage.length,
                       [&] { return stage.cluster.SetLinks(Victim(stage), {stage.order[1]}, kCut); });
}

absl::Status Flap(Stage& stage) {
  for (Micros left = stage.length; left > Micros(0);) {
    const Micros down = Between(stage, milliseconds(300), milliseconds(1500));
    const Micros up = Between(stage, milliseconds(200), milliseconds(1000));
    HENGE_RETURN_IF_ERROR(Partition(stage, Victim(stage), Others(stage), down));
    std::this_thread::sleep_for(up);
    left -= down + up;
  }
  return absl::OkStatus();
}

absl::Status SlowDown(Stage& stage) {
  return stage.Inflict(absl::StrCat("delay the links of ", VictimName(stage), " by ", kSlowLink.delay.count(), " ms"),
                       stage.length,
                       [&] { return stage.cluster.SetBothWays(Victim(stage), Others(stage), kSlowLink); });
}

absl::Status FillDisk(Stage& stage) {
  HENGE_RETURN_IF_ERROR(stage.Inflict("fill the disk of " + VictimName(stage), stage.length, [&] {
    return BreakMachine(stage, {.disk_is_full = 1},
                        [](const NodeStatus& status) { return status.disk == "full" || status.state == "failed"; });
  }));
  return AwaitNodes(stage.cluster.ClientAddresses(), kNoticeTime, stage.cluster.tls(), &NodeStatus::serves_nobody);
}

absl::Status JumpClock(Stage& stage) {
  for (const seconds jump : {seconds(kClockJump), -seconds(kClockJump)}) {
    const auto noticed = [jump](const NodeStatus& status) {
      return abs(milliseconds(status.clock_ahead_ms) - jump) < abs(jump) / 2;
    };
    HENGE_RETURN_IF_ERROR(stage.Inflict(
        absl::StrCat("clock of ", VictimName(stage), " ", kClockJump.count(),
                     jump > seconds(0) ? " min ahead" : " min behind"),
        stage.length / 2,
        [&] { return BreakMachine(stage, {.clock_offset_seconds = static_cast<int32_t>(jump.count())}, noticed); },
        jump));
  }
  return absl::OkStatus();
}

absl::Status RestartInTurn(Stage& stage) {
  for (const int node : stage.order) {
    const auto next = std::chrono::steady_clock::now() + stage.length / std::ssize(stage.order);
    HENGE_RETURN_IF_ERROR(AwaitReadiness(stage));
    HENGE_RETURN_IF_ERROR(StrikeNodes(stage, "restart", {node}, Blow::kShutDown, Micros(0)));
    std::this_thread::sleep_until(next);
  }
  return absl::OkStatus();
}

// Kills all nodes at a moment when some writes have reached only a minority of their replicas. A plain kill seldom hits
// such a moment, so for a short time before the kill only the `late` nodes receive messages. The other nodes restart
// first, and continue without the writes that only the `late` nodes have.
absl::Status KillBetweenCopies(Stage& stage, const Nodes& late) {
  const Nodes early = Without(stage.order, late);
  HENGE_RETURN_IF_ERROR(stage.cluster.SetLinks(stage.order, early, kCut));
  std::this_thread::sleep_for(Between(stage, milliseconds(100), milliseconds(300)));
  HENGE_RETURN_IF_ERROR(stage.cluster.Strike(stage.order, Blow::kKill));
  HENGE_RETURN_IF_ERROR(stage.cluster.SetLinks(stage.order, early, {}));
  // The pause lets clients turn to other keys. Otherwise they would overwrite all writes that were in flight.
  std::this_thread::sleep_for(Between(stage, milliseconds(500), milliseconds(1500)));
  return stage.local().Revive(early);
}

absl::Status KillAllAgainAndAgain(Stage& stage) {
  const Micros end = stage.recorder.Now() + stage.length;
  for (int round = 1; stage.recorder.Now() < end; ++round) {
    if (round % kRoundsOfPlainKill == 0) {
      HENGE_RETURN_IF_ERROR(StrikeNodes(stage, "kill", stage.order, Blow::kKill, Micros(0)));
    } else {
      const Nodes late(stage.order.begin(), stage.order.begin() + (std::ssize(stage.order) - 1) / 2);
      HENGE_RETURN_IF_ERROR(stage.Inflict(absl::StrCat("kill all, and start ", NodeNames(late), " late"),
                                          Between(stage, seconds(1), seconds(3)),
                                          [&] { return KillBetweenCopies(stage, late); }));
    }
    std::ranges::rotate(stage.order, stage.order.begin() + static_cast<int>(stage.random.Below(stage.order.size())));
    std::this_thread::sleep_for(Between(stage, milliseconds(200), seconds(3)));
  }
  return absl::OkStatus();
}

// Injects random faults, one after the other. The last node is never the victim, because a leak of memory or
// descriptors shows only in a process that lives through the whole run.
absl::Status DrawFaults(Stage& stage) {
  const Micros end = stage.recorder.Now() + stage.length;
  // The random choice covers only the drills that AllDrills() lists before the first two-site drill. Add new drills at
  // the end of that list, so that a given seed keeps choosing the same faults.
  const auto of_one_site =
      static_cast<uint64_t>(std::ranges::find(AllDrills(), 2, &Drill::sites) - AllDrills().begin());
  for (Micros left = stage.length; left > seconds(0); left = end - stage.recorder.Now()) {
    const Drill& drill = AllDrills()[stage.random.Below(of_one_site)];
    if (!drill.is_drawn || drill.needs > stage.offers || (drill.strike == WipeOneDisk && left < kTimeLeftForWipe))
      continue;
    for (size_t i = stage.order.size() - 1; i > 1; --i)
      std::swap(stage.order[i - 1], stage.order[stage.random.Below(i)]);
    stage.length = std::min(left, Between(stage, seconds(1), seconds(8)));
    HENGE_RETURN_IF_ERROR(drill.strike(stage));
    std::this_thread::sleep_for(std::min(Between(stage, seconds(1), seconds(3)), end - stage.recorder.Now()));
  }
  return absl::OkStatus();
}

// Injects random faults with long pauses between them, in which an operator's task that needs all nodes can finish. The
// last node is never the victim, so that its process lives long enough to show resource leaks.
absl::Status DrawFaultsForTasks(Stage& stage) {
  constexpr Drill::Step kFaults[] = {KillOne, PauseOne, Isolate, Split, BlockOneWay, Flap, FillDisk};
  for (const Micros end = stage.recorder.Now() + stage.length; stage.recorder.Now() < end;) {
    stage.length = Between(stage, seconds(1), seconds(4));
    HENGE_RETURN_IF_ERROR(kFaults[stage.random.Below(std::size(kFaults))](stage));
    std::swap(stage.order[0], stage.order[stage.random.Below(stage.order.size() - 1)]);
    std::this_thread::sleep_for(std::min(Between(stage, seconds(1), seconds(20)), end - stage.recorder.Now()));
  }
  return absl::OkStatus();
}

constexpr Drill kDrills[] = {
    {"kill", "kill -9 of one node", KillOne, Needs::kNodes, /*is_drawn=*/true},
    {.name = "kill-all", .description = "kill -9 of all nodes at once", .strike = KillAll, .keeps_quorum = false},
    {.name = "blackouts",
     .description = "kill -9 of all nodes again and again; some return late",
     .strike = KillAllAgainAndAgain,
     .needs = Needs::kLocal,
     .keeps_quorum = false},
    {"pause", "one node freezes, and its connections stay open", PauseOne, Needs::kNodes, /*is_drawn=*/true},
    {"isolate", "one node reaches no other", Isolate, Needs::kNodes, /*is_drawn=*/true},
    {"split", "the network splits into two halves", Split, Needs::kNodes, /*is_drawn=*/true},
    {"partial", "two nodes lose the link between them", PartPair, Needs::kNodes, /*is_drawn=*/true},
    {"one-way", "one link fails in one direction", BlockOneWay, Needs::kNodes, /*is_drawn=*/true},
    {"flapping", "one node loses its links again and again", Flap, Needs::kNodes, /*is_drawn=*/true},
    {"slow-link", "the links of one node take 200 ms each way", SlowDown, Needs::kProxies, /*is_drawn=*/true},
    {"full-disk", "the disk of one node is full", FillDisk, Needs::kPreload, /*is_drawn=*/true},
    {"wiped-disk", "one node returns with an empty disk", WipeOneDisk, Needs::kLocal, /*is_drawn=*/true},
    {.name = "old-disk",
     .description = "one node returns with an old copy of its disk",
     .strike = RestoreOldDisk,
     .needs = Needs::kLocal,
     .keeps_votes = false},
    {"clock-jump", "one clock is 10 minutes ahead, then as far behind", JumpClock, Needs::kPreload, /*is_drawn=*/true},
    {"rolling-restart", "each node shuts down and starts, in turn", RestartInTurn},
    {"growth", "a node joins, and another is killed while data moves", GrowByOne, Needs::kLocal},
    {"random", "one fault after the other, drawn by the seed", DrawFaults},
    {.name = "moves",
     .description = "a node leaves, one gains weight, one is killed twice (long)",
     .strike = MoveAndKill,
     .needs = Needs::kLocal,
     .nodes_least = 4},
    {.name = "grow-and-shrink",
     .description = "two nodes join, three leave, one is killed twice (long)",
     .strike = GrowAndShrink,
     .needs = Needs::kLocal,
     .nodes_least = 4},
    {.name = "lost-disks",
     .description = "a disk from before keys were erased, then an empty one (long)",
     .strike = LoseDisks,
     .needs = Needs::kLocal,
     .keeps_votes = false,
     .prepare = PrepareLostDisks,
     .inspect = InspectLostDisks},
    {.name = "wan",
     .description = "two sites, 80 ms apart; how soon the other one shows a write",
     .strike = MeasureSiteDelay,
     .needs = Needs::kLocal,
     .prepare = ShareProbeBuckets,
     .inspect = CompareSites,
     .sites = 2},
    {.name = "site-split",
     .description = "two sites lose their link, and both take writes (long)",
     .strike = SplitSites,
     .needs = Needs::kLocal,
     .inspect = ReapAndCompareSites,
     .sites = 2},
    {.name = "site-loss",
     .description = "the home site is lost, and the other one takes over",
     .strike = LoseHomeSite,
     .needs = Needs::kLocal,
     .sites = 2,
     .at_home = true,
     .loses_site = true},
    {.name = "site-return",
     .description = "a site is away for longer than the journal, while the other changes (long)",
     .strike = OutlastJournal,
     .needs = Needs::kLocal,
     .prepare = ShareProbeBuckets,
     .inspect = ReapAndCompareSites,
     .sites = 2,
     .at_home = true,
     .node_flag = "--sites-journal-size=1MiB"},
    {.name = "site-triangle",
     .description = "two of three sites lose the link between them (long)",
     .strike = BlockTriangle,
     .needs = Needs::kLocal,
     .prepare = ShareProbeBuckets,
     .inspect = ReapAndCompareSites,
     .sites = 3},
    {.name = "everything",
     .description = "flushes, conversions, backups, moves and faults meet, at 100 Mbit/s (long)",
     .strike = [](Stage& stage) { return RunTasksBeside(stage, DrawFaultsForTasks); },
     .needs = Needs::kPreload,
     .nodes_least = 4,
     .link_bytes_per_second = 12'500'000},
};

}  // namespace

absl::Status Stage::Inflict(const std::string& text, Micros time, const std::function<absl::Status()>& act,
                            Micros clock_jump) {
  announce(text);
  const Micros start = recorder.Now();
  absl::Status status = act();
  if (status.ok()) std::this_thread::sleep_for(time);
  status.Update(cluster.Heal());
  recorder.Add(FaultSpan{text, start, recorder.Now(), clock_jump});
  announce(status.ok() ? "healed" : "the drill cannot go on");
  return status;
}

std::span<const Drill> AllDrills() { return kDrills; }

const Drill* FindDrill(std::string_view name) {
  const auto* found = std::ranges::find(kDrills, name, &Drill::name);
  return found == std::end(kDrills) ? nullptr : found;
}

}  // namespace henge::chaos
