// Checks during a run that sites tell the truth about each other, and that journals keep their limit (I43, I44).
//
// Owned by the world, which outlives its events.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "tests/sim/sites/site_nemesis.h"

namespace henge::sim {

class SiteWatch {
 public:
  // `members` are the sites of the map, at each time. All outlive it.
  SiteWatch(SiteScenes& sites, SiteLedger& ledger, const SiteNemesis& nemesis, const std::vector<int>& members,
            SimRandom random);

  // Asks the sites for their recovery points, from now on.
  void Start();
  void Stop() { has_stopped_ = true; }
  // Now and then a client waits until other sites have the write.
  void NoteAck(const SiteItem& item, const SiteEffect& effect);

  uint64_t checks() const { return checks_; }

 private:
  struct Write {
    const SiteItem* item;
    const SiteEffect* effect;
  };

  // Null if the one that it draws is down.
  SimNode* DrawNode(int site);
  void CheckReport(int site, const SiteReport& report);
  // Whether a majority of its owners there has it durably.
  bool Has(int site, Write write);

  SiteScenes& sites_;
  SiteLedger& ledger_;
  const SiteNemesis& nemesis_;
  const std::vector<int>& members_;
  SimRandom random_;
  std::map<int, std::vector<Write>> acked_;        // by their sites, in order
  std::map<std::pair<int, int>, size_t> checked_;  // so many of the first site's at the second
  uint64_t checks_ = 0;
  bool has_stopped_ = false;
};

}  // namespace henge::sim
