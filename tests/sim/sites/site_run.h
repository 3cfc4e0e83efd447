// The result of a world with several sites, and the steps that all such worlds share. They let virtual time pass.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/sites/site_bugs.h"
#include "tests/sim/sites/site_plan.h"

namespace henge::sim {

inline constexpr std::array<const char*, 3> kSiteNames = {"east", "west", "north"};

struct SiteRun {
  Violations violations;
  uint64_t fingerprint = 0;  // equal for two runs of one plan
  uint64_t acks = 0;
  uint64_t checks = 0;  // of replies, recovery points and waits
  Duration time{0};     // virtual
  LinkFigures links;
  std::vector<std::string> log;  // of all nodes, in order, if it was asked for
};

// Returns the options of a cluster of the plan that has so many nodes.
SceneOptions OptionsOfSite(const SitePlan& plan, int nodes);
// Starts all clusters of the plan. If there are several, they become sites that know each other's release.
absl::Status FoundSites(SiteScenes& sites, const SitePlan& plan, PlantedSiteBug& bug);
// Creates the bucket at site 0, which becomes its home, and waits until all sites serve it.
absl::Status ShareWithAll(SiteScenes& sites, const BucketOrder& bucket);
// Does what WAITSITES does at the site. Returns whether all other sites were reached in time.
bool AwaitAllSites(SiteScenes& sites, int site, Duration timeout);
// Makes the key's sequencer give up its tenure, so that the next write has another writer.
void EndTenureOf(SiteScenes& sites, int site, const std::string& bucket, const std::string& key);
// Reports the alarms of all nodes, unless they contain `planned`.
void ReportTroubles(SiteScenes& sites, const std::string& planned, SiteLedger* ledger);
// Returns the result without its counts of acks and checks.
SiteRun ResultOf(SiteScenes& sites, const SiteLedger& ledger, bool keeps_log);

}  // namespace henge::sim
