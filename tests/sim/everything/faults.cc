// The faults of the profile `everything`. Each fault ends by itself.
#include "tests/sim/everything/actors.h"

namespace henge::sim {
namespace {

// Adds `change` to the number of faults that block each link of `node`. With `breaks`, also closes the node's
// connections. Pass true when an isolation ends, because a connection that has lost messages can't continue.
void ChangeIsolation(Stage* stage, int node, int change, bool breaks) {
  SimNetwork& network = stage->scene.network();
  for (int other = stage->NodeAfter(node); other != node; other = stage->NodeAfter(other)) {
    for (const auto& [from, to] : {std::pair(node, other), std::pair(other, node)}) {
      int& cuts = stage->cuts[{from, to}];
      cuts += change;
      cuts > 0 ? network.Cut(from, to) : network.Mend(from, to);
    }
    if (breaks) network.BreakConnection(node, other);
  }
}

Task<void> Isolate(Stage* stage, int node, Duration time) {
  ChangeIsolation(stage, node, 1, /*breaks=*/false);
  co_await stage->Sleep(time);
  ChangeIsolation(stage, node, -1, /*breaks=*/true);
}

Task<void> SpoilLinks(Stage* stage, int node, Duration time) {
  const Duration period = std::chrono::milliseconds(250);
  for (; time >= period; time -= period) {
    const Duration down = stage->random.Between(period / 5, period * 3 / 5);
    co_await Isolate(stage, node, down);
    co_await stage->Sleep(period - down);
  }
}

}  // namespace

Task<void> RunFault(Stage* stage, EverythingPlan::Event event) {
  if (event.what == Happening::kSplit) co_return co_await Isolate(stage, event.node, event.lasts);
  if (event.what == Happening::kBadLink) co_return co_await SpoilLinks(stage, event.node, event.lasts);
  SimNode& node = stage->scene.node(event.node);
  if (event.what == Happening::kFullDisk) {
    node.LeaveFree(kSimFreeBytesForWrites - 1);
    co_await stage->Sleep(event.lasts);
    co_return node.LeaveFree(kSimDiskBytes);
  }
  if (!node.running() || node.paused()) co_return;
  if (event.what == Happening::kFreeze) {
    node.set_paused(true);
    node.Pause();
  } else if (stage->random.OneIn(2)) {
    node.Kill();
  } else {
    node.PowerLoss();
  }
  co_await stage->Sleep(event.lasts);
  if (node.paused()) node.Resume();
  node.set_paused(false);
  // A start fails if the disk is full. The node then stays down until all faults have ended.
  if (!node.running()) stage->Log("Started", node.Start().ToString());
}

void StartStoppedNodes(Stage* stage) {
  for (int node = 1; node <= stage->plan.nodes; ++node) {
    if (!stage->scene.node(node).running()) stage->scene.Start(node);
  }
}

}  // namespace henge::sim
