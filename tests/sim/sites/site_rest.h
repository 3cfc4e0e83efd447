// Checks the sites of a world after its faults and its writes have ended (I41, I42, I45). The functions advance virtual
// time.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/sites/site_clients.h"

namespace henge::sim {

// Returns "" if the sites are at rest: their records are equal, and replication has ended. Otherwise returns the reason
// why not. If `erased` is true, all tombstones must be erased too.
std::string UnrestOf(SiteScenes& sites, const std::vector<int>& members, bool erased);

// Waits until the sites are at rest, reads all keys at each site, and reports violations to `ledger`.
void JudgeAtRest(SiteScenes& sites, const std::vector<int>& members, bool login_lives, SiteLedger* ledger);

}  // namespace henge::sim
