// Injects the faults of a world with several sites, and ends each fault after a while.
//
// The world owns the nemesis, and outlives its scheduler events. Act() may advance virtual time.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "tests/sim/sites/site_plan.h"

namespace henge::sim {

class SiteNemesis {
 public:
  SiteNemesis(SiteScenes& sites, const SitePlan& plan, SiteLedger& ledger);

  // Injects `fault` at a random site. `among` are the sites that are in the site map.
  void Act(SiteFault fault, const std::vector<int>& among);
  // From now on, repeatedly makes the sequencers of each site stop serving a partition and load its keys anew.
  void EndTenures();
  // Stops restarting the nodes of `site` that go down.
  void Abandon(int site) { abandoned_.insert(site); }
  // Ends all faults except paused links, and starts all nodes.
  void Heal();

  // Returns whether a record at `site` may have fewer copies than were acknowledged.
  bool HasMovedOrLostCopies(int site) const { return reshaped_.contains(site); }
  bool HasFilledDisks(int site) const { return filled_.contains(site); }

 private:
  Duration Span();
  // Schedules `end` after `span`. It doesn't run if Heal() comes first.
  void After(Duration span, std::function<void()> end);
  void CutFor(int from, int to, Duration span);
  void TryOrder(int site, SiteOrder order);
  void ActOnLinks(SiteFault fault, int site, int other, const std::vector<int>& among);
  void ActOnNode(SiteFault fault, int site, int number);
  void FillDisks(int site);
  void Reshape(SiteFault fault, int site, int number);
  void RestartLater(int site, int number);
  void Restart(int site, int number);

  SiteScenes& sites_;
  const SitePlan& plan_;
  SiteLedger& ledger_;
  SimRandom random_;
  std::set<int> abandoned_;
  std::set<int> reshaped_;
  std::set<int> filled_;
  std::map<int, SimTime> troubled_until_;
  bool healed_ = false;
};

}  // namespace henge::sim
