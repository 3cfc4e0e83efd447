// Holds the merged value of each writing command against the table in docs/reference/site-guarantees.md (I52).
//
// Two sites that can't hear each other write one key. Unless the table names an exception, the result is that of the
// same commands at one site, in the order of their times.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "tests/sim/sites/site_ledger.h"
#include "tests/sim/sites/site_scenes.h"

namespace henge::sim {

// Commands are separated by "; ". The words K and O are the key and another one.
struct MergeCase {
  std::string before;  // both sites have that
  std::string first;
  std::string second;  // seconds later, at the other site
  std::string alike;   // gives the merged keys at one site, from nothing
  bool home_is_first = false;
};

std::vector<MergeCase> AllMergeCases();

// `bucket` is typed, all sites write it, and they have no fault.
void CheckMerges(SiteScenes& sites, const char* bucket, int home, int other, std::span<const MergeCase> cases,
                 SiteLedger* ledger);

}  // namespace henge::sim
