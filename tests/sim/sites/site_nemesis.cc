#include "tests/sim/sites/site_nemesis.h"

#include <algorithm>

#include "tests/sim/sites/site_run.h"

namespace henge::sim {
namespace {

constexpr Duration kLongestSpan = std::chrono::seconds(7);

}  // namespace

SiteNemesis::SiteNemesis(SiteScenes& sites, const SitePlan& plan, SiteLedger& ledger)
    : sites_(sites), plan_(plan), ledger_(ledger), random_(SimRandom(plan.seed).Split("nemesis")) {}

Duration SiteNemesis::Span() {
  return random_.Between(Duration(std::chrono::milliseconds(50)), random_.OneIn(3) ? kLongestSpan : kLongestSpan / 3);
}

void SiteNemesis::After(Duration span, std::function<void()> end) {
  sites_.scheduler().After(span, [this, end = std::move(end)] {
    if (!healed_) end();
  });
}

void SiteNemesis::Act(SiteFault fault, const std::vector<int>& among) {
  const size_t place = random_.Below(among.size());
  const int site = among[place];
  if (fault == SiteFault::kFullDisk) return FillDisks(site);
  if (fault >= SiteFault::kCrash) {
    const int number = 1 + static_cast<int>(random_.Below(static_cast<uint64_t>(sites_.at(site).size())));
    return fault >= SiteFault::kWipe ? Reshape(fault, site, number) : ActOnNode(fault, site, number);
  }
  if (among.size() < 2) return;
  ActOnLinks(fault, site, among[(place + random_.Between(1, among.size() - 1)) % among.size()], among);
}

void SiteNemesis::CutFor(int from, int to, Duration span) {
  sites_.links().Cut(from, to);
  After(span, [this, from, to] { sites_.links().Mend(from, to); });
}

void SiteNemesis::TryOrder(int site, SiteOrder order) {
  sites_.Order(site, std::move(order)).IgnoreError();  // discarded: it may fail under the other faults
}

void SiteNemesis::ActOnLinks(SiteFault fault, int site, int other, const std::vector<int>& among) {
  using Action = SiteOrder::Action;
  const Duration span = fault == SiteFault::kAbsence ? kLongestSpan + Span() : Span();
  if (fault == SiteFault::kSplit) {
    CutFor(site, other, span);
    if (!random_.OneIn(4)) CutFor(other, site, span);
  } else if (fault == SiteFault::kAbsence) {
    for (const int one : among) CutFor(site, one, span), CutFor(one, site, span);
  } else if (fault == SiteFault::kStall) {
    sites_.links().Stall(site, other);
    After(span, [this, site, other] { sites_.links().Unstall(site, other); });
  } else if (fault == SiteFault::kPause) {
    TryOrder(site, {.action = Action::kPause, .site = sites_.NameOf(other)});
    sites_.Run(span / 3);
    TryOrder(site, {.action = Action::kResume, .site = sites_.NameOf(other)});
  } else if (fault == SiteFault::kCheck) {
    TryOrder(site, {.action = Action::kVerify});
  } else {
    const std::string& home = sites_.NameOf(random_.OneIn(2) ? site : other);
    TryOrder(site, {.action = Action::kMoveHome, .site = home, .bucket = kJobsBucket});
  }
}

void SiteNemesis::ActOnNode(SiteFault fault, int site, int number) {
  Scene& scene = sites_.at(site);
  SimNode& node = scene.node(number);
  troubled_until_[site] = sites_.scheduler().now() + 2 * kLongestSpan;
  if (fault == SiteFault::kBlackout) {
    for (int each = 1; each <= scene.size(); ++each) {
      if (scene.node(each).running()) scene.node(each).PowerLoss();
      RestartLater(site, each);
    }
  } else if (fault == SiteFault::kIsolation) {
    scene.Isolate(number);
    After(Span(), [&scene] { scene.Heal(); });
  } else if (!node.running() || node.paused()) {
    return;
  } else if (fault == SiteFault::kFreeze) {
    node.Pause();
    node.set_paused(true);
    After(Span() / 2, [&node] {
      if (node.paused()) node.Resume();
      node.set_paused(false);
    });
  } else if (random_.OneIn(4)) {
    // Marks the node as paused while it shuts down, so that no simulated operator sends it a request.
    node.set_paused(true);
    node.ShutDown([this, site, number] { healed_ ? Restart(site, number) : RestartLater(site, number); });
  } else {
    random_.OneIn(2) ? node.Kill() : node.PowerLoss();
    RestartLater(site, number);
  }
}

// Nearly fills the disk of one node or of all nodes of `site`. Those nodes then refuse puts, or all writes (P37), but
// still have space for their own metadata.
void SiteNemesis::FillDisks(int site) {
  filled_.insert(site);
  troubled_until_[site] = sites_.scheduler().now() + 2 * kLongestSpan;
  const auto& nodes = sites_.at(site).nodes();
  const bool fills_all = random_.OneIn(2);
  const size_t chosen = random_.Below(nodes.size());
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (!fills_all && i != chosen) continue;
    nodes[i]->LeaveFree(kSimFreeBytesForWrites / (random_.OneIn(2) ? 2 : 5));
    After(Span(), [node = nodes[i].get()] { node->LeaveFree(kSimDiskBytes); });
  }
}

// Adds a node to `site` or wipes a disk there. A disk is wiped only while all writes of the site are fully replicated.
void SiteNemesis::Reshape(SiteFault fault, int site, int number) {
  Scene& scene = sites_.at(site);
  const bool is_calm = sites_.scheduler().now() >= troubled_until_[site] && scene.Settled() && scene.Hints() == 0;
  const bool will_go_back = plan_.fate == SiteFate::kOldDisks && plan_.fated == site;
  if (reshaped_.contains(site) || will_go_back || !scene.node(number).running() || scene.node(number).paused()) return;
  if (fault == SiteFault::kGrowth && is_calm) {
    reshaped_.insert(site);
    // If the join fails, the run is just as valid without the new node.
    const absl::StatusOr<int> joined = scene.Join(number);
    if (joined.ok()) scene.node(*joined).JumpClock(std::chrono::milliseconds(sites_.AheadMs(site)));
  } else if (is_calm && scene.size() >= 3) {
    reshaped_.insert(site);
    if (plan_.copies_max == 1) {
      ledger_.NoteLost(site, 0);
      // With N = 1 the wiped node is a majority by itself and will reuse term numbers, so the monitor is warned.
      scene.node(number).NoteRemoved();
    }
    scene.node(number).PowerLoss();
    scene.node(number).Wipe();
    RestartLater(site, number);
  }
}

void SiteNemesis::RestartLater(int site, int number) {
  After(Span(), [this, site, number] { Restart(site, number); });
}

void SiteNemesis::Restart(int site, int number) {
  SimNode& node = sites_.at(site).node(number);
  if (abandoned_.contains(site) || node.running()) return;
  // On a full disk the start would wait for space.
  node.LeaveFree(kSimDiskBytes);
  sites_.at(site).Start(number);
}

void SiteNemesis::EndTenures() {
  for (int site = 0; site < sites_.size(); ++site) {
    for (const char* const key : {"hits", "stock", "board", "set"}) EndTenureOf(sites_, site, kWebBucket, key);
  }
  After(random_.Exponential(std::chrono::milliseconds(400)), [this] { EndTenures(); });
}

void SiteNemesis::Heal() {
  healed_ = true;
  sites_.links().Heal();
  for (int site = 0; site < sites_.size(); ++site) {
    sites_.at(site).Heal();
    for (int number = 1; number <= sites_.at(site).size(); ++number) {
      SimNode& node = sites_.at(site).node(number);
      if (node.paused()) node.Resume();
      node.set_paused(false);
      node.LeaveFree(kSimDiskBytes);
      Restart(site, number);
    }
  }
}

}  // namespace henge::sim
