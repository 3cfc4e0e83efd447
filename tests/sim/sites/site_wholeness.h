// Simulates clients whose writes belong together, and readers at all sites that must never see only part of those
// writes (I51).
//
// The world owns the clients, and outlives their scheduler events.
#pragma once

#include <deque>
#include <set>
#include <string>

#include "tests/sim/sites/site_ledger.h"
#include "tests/sim/sites/site_plan.h"

namespace henge::sim {

class WholenessClients {
 public:
  // All arguments must outlive this object.
  WholenessClients(SiteScenes& sites, const SitePlan& plan, SiteLedger& ledger, const std::vector<int>& members)
      : sites_(sites), plan_(plan), ledger_(ledger), members_(members) {}

  void Start();
  void Stop() { has_stopped_ = true; }
  // Runs the checks once at every site.
  void CheckAll();
  // Returns whether the documented guarantees require the bank's accounts at `site` to add up at this point of the run.
  bool HasWholeBank(int site) const;
  // Returns what is wrong with the bank (the test's accounts, task lists and stream) in `bucket`, or "" if nothing is.
  // Advances virtual time.
  std::string Audit(int site, const std::string& bucket);
  uint64_t checks() const { return checks_; }

 private:
  void Send(int site, const char* bucket, CommandWords words, std::function<void(CommandEnd)> done);
  void Write(int site);
  bool IsPromised(int site) const;
  // Runs `script` at `site`, and reports any text that the script returns as a violation. The text is ignored unless
  // `is_promised` returns true.
  void Check(int site, const char* bucket, CommandWords script, std::function<bool()> is_promised);
  void CheckAt(int site);
  SimNode& DrawNode(int site);
  // Opens or deletes an order with its index entry, and transfers money in the same transaction.
  void Transact(int site);
  // Reads a page of the orders or of the accounts, which must show whole transactions (I58).
  void CheckPage(int site);

  SiteScenes& sites_;
  const SitePlan& plan_;
  SiteLedger& ledger_;
  const std::vector<int>& members_;
  SimRandom random_ = SimRandom(plan_.seed).Split("wholeness");
  std::set<int> served_alone_;  // The sites at which a push may have run without a majority.
  std::deque<uint64_t> open_orders_;
  uint64_t transactions_ = 0;
  bool has_stopped_ = false;
  uint64_t checks_ = 0;
};

}  // namespace henge::sim
