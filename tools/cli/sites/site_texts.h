// The sites of a cluster, for people and for programs. Pure.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

#include "core/model/ring/cluster_state.h"
#include "henge/sites.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

// Why the cluster is no site, and how it becomes one.
std::string NoSiteText(const SitesView& view);
// "the writes that west has acknowledged after 2026-03-01 12:00:00.250 UTC (2 s ago)"
std::string WritesAtRiskText(const SitesView& view, const SitesView::OfSite& site);
// "west has not answered for 12 s (connection refused)"; empty if its link works.
std::string LinkTroubleText(const SitesView::OfSite& site);
// "all sites write; home east"
std::string SharingText(const SitesView::OfBucket& bucket);
// "site east, linked to west (lag 12 ms); shared buckets: web, carts"
std::string SitesSummary(const SitesView& view);
// "[======>    ]  31 %", for a walk that had `marks_most` marked segments, which is not 0.
std::string WalkBar(uint64_t marks, uint64_t marks_most);
// A sentence for each thing that an operator should know.
std::vector<std::string> SiteProblems(const SitesView& view);
// Empty unless a Redis database is shared, and the functions are not.
std::string UnsharedFunctionsText(const SitesView& view, const ClusterState& state);
inline constexpr char kShareFunctionsCommand[] = "henge bucket share redis-functions";

void PrintSites(const SitesView& view, std::ostream& out);
Json SitesJson(const SitesView& view);
Json SharedBucketJson(const SitesView::OfBucket& bucket);

}  // namespace henge::cli
