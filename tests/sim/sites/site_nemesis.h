// Lays the faults of a world with several sites, and ends each after a while.
//
// Owned by the world, which outlives its events. Act() may let time pass.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "tests/sim/sites/site_plan.h"

namespace henge::sim {

class SiteNemesis {
 public:
  SiteNemesis(SiteScenes& sites, const SitePlan& plan, SiteLedger& ledger);

  // `among` are the sites of the map.
  void Act(SiteFault fault, const std::vector<int>& among);
  // From now on a sequencer of each site keeps losing its tenures.
  void EndTenures();
  // Nodes of the site that are down stay so.
  void Abandon(int site) { abandoned_.insert(site); }
  // Ends all faults but the pauses, and starts all nodes.
  void Heal();

  // Whether a record there may have fewer copies than were acknowledged.
  bool HasMovedOrLostCopies(int site) const { return reshaped_.contains(site); }
  bool HasFilledDisks(int site) const { return filled_.contains(site); }

 private:
  Duration Span();
  // `end` doesn't run after Heal().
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
