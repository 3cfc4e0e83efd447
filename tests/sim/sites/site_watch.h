// Checks during a run that a site really has the writes that it is reported to have, and that the journals of unsent
// changes stay within their size limit (I43, I44).
//
// The world owns the watch, and outlives its scheduler events.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "tests/sim/sites/site_nemesis.h"

namespace henge::sim {

class SiteWatch {
 public:
  // `members` always lists the sites that are in the site map. All references must outlive the watch.
  SiteWatch(SiteScenes& sites, SiteLedger& ledger, const SiteNemesis& nemesis, const std::vector<int>& members,
            SimRandom random);

  // Starts polling the sites for their recovery points: the times up to which they have each other's writes.
  void Start();
  void Stop() { has_stopped_ = true; }
  // Records an acknowledged write. Sometimes also waits for other sites to have the write, and checks the wait's
  // result.
  void NoteAck(const SiteItem& item, const SiteEffect& effect);

  uint64_t checks() const { return checks_; }

 private:
  struct Write {
    const SiteItem* item;
    const SiteEffect* effect;
  };

  // Returns a random node of `site`, or null if that node is down.
  SimNode* DrawNode(int site);
  void CheckReport(int site, const SiteReport& report);
  // Returns whether a majority of the key's owners at `site` has `write` durably.
  bool Has(int site, Write write);

  SiteScenes& sites_;
  SiteLedger& ledger_;
  const SiteNemesis& nemesis_;
  const std::vector<int>& members_;
  SimRandom random_;
  std::map<int, std::vector<Write>> acked_;  // The acknowledged writes of each site, in order.
  // Maps a pair of a writing site and a receiving site to the number of writes whose arrival has been checked.
  std::map<std::pair<int, int>, size_t> checked_;
  uint64_t checks_ = 0;
  bool has_stopped_ = false;
};

}  // namespace henge::sim
