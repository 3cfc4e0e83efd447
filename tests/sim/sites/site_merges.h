// Checks the merged result of each write command against the table in docs/reference/site-guarantees.md (I52).
//
// Two sites write one key while they can't reach each other. Unless the table names an exception, the result must equal
// that of the same commands at one site, in time order.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "tests/sim/sites/site_ledger.h"
#include "tests/sim/sites/site_scenes.h"

namespace henge::sim {

// One merge test. Each string holds commands separated by "; ". The words K and O stand for the key and another key.
struct MergeCase {
  std::string before;  // Runs first, and reaches both sites.
  std::string first;
  std::string second;  // Runs seconds after `first`, at the other site.
  std::string alike;   // Builds the expected result at one site, starting from absent keys.
  bool home_is_first = false;
};

std::vector<MergeCase> AllMergeCases();

// Runs `cases` between the sites `home` and `other`. `bucket` must be typed and writable at all sites, and no fault may
// be active.
void CheckMerges(SiteScenes& sites, const char* bucket, int home, int other, std::span<const MergeCase> cases,
                 SiteLedger* ledger);

}  // namespace henge::sim
