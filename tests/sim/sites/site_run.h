// The result of a world with several sites, and the steps that all such worlds share. The steps advance virtual time.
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
  uint64_t fingerprint = 0;  // Equal for any two runs of the same plan.
  uint64_t acks = 0;
  // The number of checks made: of replies, of reported replication progress, and of waits for other sites.
  uint64_t checks = 0;
  Duration time{0};  // The virtual time that the run took.
  LinkFigures links;
  std::vector<std::string> log;  // The log lines of all nodes in time order, if `keeps_log` was set.
};

// Returns the options for a cluster of `plan` with `nodes` nodes.
SceneOptions OptionsOfSite(const SitePlan& plan, int nodes);
// Starts all clusters of the plan. If there are several, they become sites that know each other's release.
absl::Status FoundSites(SiteScenes& sites, const SitePlan& plan, PlantedSiteBug& bug);
// Creates a shared bucket with site 0 as its home (the site that serves its queues), and waits until all sites serve
// the bucket.
absl::Status ShareWithAll(SiteScenes& sites, const BucketOrder& bucket);
// Waits until all other sites have the earlier writes of `site`, as the command WAITSITES does. Returns false on a
// timeout.
bool AwaitAllSites(SiteScenes& sites, int site, Duration timeout);
// Makes the key's sequencer stop serving the partition and start anew. The key's metadata then records the next write
// under a new writer id.
void EndTenureOf(SiteScenes& sites, int site, const std::string& bucket, const std::string& key);
// Reports the alarms of all nodes to `ledger` as violations, except the alarms whose text contains `planned`.
void ReportTroubles(SiteScenes& sites, const std::string& planned, SiteLedger* ledger);
// Returns the result of the run. The caller must fill in the counts of acks and checks.
SiteRun ResultOf(SiteScenes& sites, const SiteLedger& ledger, bool keeps_log);

}  // namespace henge::sim
