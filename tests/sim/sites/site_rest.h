// Judges the sites of a world after its faults and its writes have ended (I41, I42, I45).
//
// Lets virtual time pass.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/sites/site_clients.h"

namespace henge::sim {

// Why the sites are not at rest with equal records; empty if they are. With `erased`, no dead record may be left.
std::string UnrestOf(SiteScenes& sites, const std::vector<int>& members, bool erased);

// Reports to the ledger.
void JudgeAtRest(SiteScenes& sites, const std::vector<int>& members, bool login_lives, SiteLedger* ledger);

}  // namespace henge::sim
