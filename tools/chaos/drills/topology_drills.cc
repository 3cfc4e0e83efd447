#include "tools/chaos/drills/topology_drills.h"

#include <algorithm>
#include <thread>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tools/chaos/cluster/convergence.h"
#include "tools/chaos/cluster/topology_orders.h"
#include "tools/chaos/drills/lost_disks.h"

namespace henge::chaos {
namespace {

// The timeout for one topology change. It is generous, because clients may use most of the machine meanwhile.
constexpr std::chrono::seconds kChangeTimeMax{300};
constexpr Micros kDownTimeMax = std::chrono::seconds(5);

TimeLimit ChangeLimit() { return std::chrono::steady_clock::now() + kChangeTimeMax; }

// Returns the node to which the drill sends its administrative requests. No drill kills or removes that node.
AskedNode OperatorsNode(const Stage& stage) {
  return {stage.cluster.ClientAddress(stage.order[1]), stage.cluster.tls()};
}

absl::Status AwaitAllCopies(const Stage& stage) {
  return AwaitCaughtUp(stage.cluster.ClientAddresses(), kChangeTimeMax, stage.cluster.tls());
}

absl::Status KillFor(Stage& stage, Micros time) {
  return stage.Inflict("kill " + NodeName(stage.order[0]), time,
                       [&] { return stage.cluster.Strike({stage.order[0]}, Blow::kKill); });
}

absl::Status KillWhileCopying(Stage& stage) {
  HENGE_RETURN_IF_ERROR(AwaitCopies(OperatorsNode(stage), ChangeLimit()));
  return KillFor(stage, std::min(stage.length / 4, kDownTimeMax));
}

absl::Status FinishMoves(Stage& stage, const Nodes& leavers) {
  HENGE_RETURN_IF_ERROR(
      AwaitMoved(OperatorsNode(stage), stage.cluster.members().size() - leavers.size(), ChangeLimit()));
  for (const int node : leavers) HENGE_RETURN_IF_ERROR(stage.local().Retire(node));
  return absl::OkStatus();
}

absl::Status Grow(Stage& stage, int more) {
  const Nodes joiners = Without(FirstNodes(static_cast<int>(stage.order.size()) + more), stage.order);
  return stage.Inflict("add " + NodeNames(joiners), Micros(0), [&] {
    for (int i = 0; i < more; ++i) HENGE_RETURN_IF_ERROR(stage.local().Join());
    HENGE_RETURN_IF_ERROR(AwaitMembers(OperatorsNode(stage), stage.cluster.members().size(), ChangeLimit()));
    HENGE_RETURN_IF_ERROR(OrderPlan(OperatorsNode(stage)));
    HENGE_RETURN_IF_ERROR(KillWhileCopying(stage));
    return FinishMoves(stage, {});
  });
}

LostDisks DisksOf(const Stage& stage) { return {stage.local(), stage.order[0], stage.order[2]}; }

}  // namespace

absl::Status WipeOneDisk(Stage& stage) {
  // Wait for the replicas to catch up before and after wiping the disk. Otherwise this fault and another one together
  // could destroy a write that has only two copies.
  HENGE_RETURN_IF_ERROR(AwaitAllCopies(stage));
  HENGE_RETURN_IF_ERROR(stage.Inflict("wipe the disk of " + NodeName(stage.order[0]), stage.length / 4,
                                      [&] { return stage.local().WipeDisk(stage.order[0]); }));
  return AwaitAllCopies(stage);
}

absl::Status RestoreOldDisk(Stage& stage) {
  const int node = stage.order[0];
  HENGE_RETURN_IF_ERROR(
      stage.Inflict("copy the disk of " + NodeName(node), Micros(0), [&] { return stage.local().CopyDisk(node); }));
  const auto until = std::chrono::steady_clock::now() + stage.length * 3 / 4;
  HENGE_RETURN_IF_ERROR(AwaitAllCopies(stage));
  std::this_thread::sleep_until(until);
  return stage.Inflict("give " + NodeName(node) + " that old disk", stage.length / 4,
                       [&] { return stage.local().RestoreDisk(node); });
}

absl::Status GrowByOne(Stage& stage) { return Grow(stage, 1); }

absl::Status MoveAndKill(Stage& stage) {
  const std::string heavy = NodeName(stage.order[1]);
  const int leaver = stage.order[2];
  return stage.Inflict(absl::StrCat("weigh ", heavy, " more, remove ", NodeName(leaver)), Micros(0), [&] {
    HENGE_RETURN_IF_ERROR(OrderMoves(OperatorsNode(stage), heavy, NodeName(leaver)));
    HENGE_RETURN_IF_ERROR(KillFor(stage, stage.length / 3));
    std::this_thread::sleep_for(stage.length / 3);
    HENGE_RETURN_IF_ERROR(KillFor(stage, stage.length / 3));
    return FinishMoves(stage, {leaver});
  });
}

absl::Status GrowAndShrink(Stage& stage) {
  HENGE_RETURN_IF_ERROR(Grow(stage, 2));
  const Nodes leavers = {stage.order[2], stage.order[3], stage.cluster.members().back()};
  return stage.Inflict("remove " + NodeNames(leavers), Micros(0), [&] {
    std::vector<std::string> names(leavers.size());
    std::ranges::transform(leavers, names.begin(), NodeName);
    HENGE_RETURN_IF_ERROR(OrderLeaves(OperatorsNode(stage), names));
    HENGE_RETURN_IF_ERROR(KillWhileCopying(stage));
    return FinishMoves(stage, leavers);
  });
}

absl::Status PrepareLostDisks(Stage& stage) {
  return stage.Inflict("copy a disk, then erase keys that it has", Micros(0), [&] { return DisksOf(stage).Prepare(); });
}

absl::Status LoseDisks(Stage& stage) {
  const std::string text =
      absl::StrCat("give ", NodeName(stage.order[0]), " that old disk, then wipe ", NodeName(stage.order[2]));
  return stage.Inflict(text, Micros(0), [&] {
    HENGE_RETURN_IF_ERROR(stage.cluster.Strike({stage.order[0]}, Blow::kKill));
    std::this_thread::sleep_for(stage.length);
    return DisksOf(stage).Replace();
  });
}

absl::Status InspectLostDisks(Stage& stage) {
  LostDisks disks = DisksOf(stage);
  const absl::Status erased = AwaitErased(stage.cluster.ClientAddresses(), kChangeTimeMax, stage.cluster.tls());
  if (erased.ok() && (disks.erased() == 0 || disks.discarded() == 0)) {
    return absl::FailedPreconditionError("nothing was erased since the old copy, so the run shows little: repeat it");
  }
  stage.recorder.Add(Observation{"No deleted record is left", erased.ok(), std::string(erased.message())});
  const absl::Status gone = disks.Judge();
  stage.recorder.Add(Observation{"No erased key comes back", gone.ok(), std::string(gone.message())});
  return absl::OkStatus();
}

}  // namespace henge::chaos
