// Clients whose writes belong together, and readers at all sites that must never see a part of them (I51).
//
// Owned by the world, which outlives its events.
#pragma once

#include <set>

#include "tests/sim/sites/site_ledger.h"
#include "tests/sim/sites/site_plan.h"

namespace henge::sim {

class WholenessClients {
 public:
  // The references outlive it.
  WholenessClients(SiteScenes& sites, const SitePlan& plan, SiteLedger& ledger, const std::vector<int>& members)
      : sites_(sites), plan_(plan), ledger_(ledger), members_(members) {}

  void Start();
  void Stop() { has_stopped_ = true; }
  // Reads at all sites.
  void CheckAll();
  // Whether the manual promises that, as things are now.
  bool HasWholeBank(int site) const;
  // What is wrong with a copy of the bank, or nothing. Lets time pass.
  std::string Audit(int site, const std::string& bucket);
  uint64_t checks() const { return checks_; }

 private:
  void Send(int site, const char* bucket, CommandWords words, std::function<void(CommandEnd)> done);
  void Write(int site);
  bool IsPromised(int site) const;
  // The script returns what is wrong, or nothing.
  void Check(int site, const char* bucket, CommandWords script, std::function<bool()> is_promised);
  void CheckAt(int site);

  SiteScenes& sites_;
  const SitePlan& plan_;
  SiteLedger& ledger_;
  const std::vector<int>& members_;
  SimRandom random_ = SimRandom(plan_.seed).Split("wholeness");
  std::set<int> served_alone_;  // a push there may have had no majority
  bool has_stopped_ = false;
  uint64_t checks_ = 0;
};

}  // namespace henge::sim
