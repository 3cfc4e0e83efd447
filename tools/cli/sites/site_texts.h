// Formats the sites of a cluster as text and as JSON. The code does no I/O.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

#include "core/model/ring/cluster_state.h"
#include "henge/sites.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

// Explains why the cluster is not a site, and how it can become one.
std::string NoSiteText(const SitesView& view);
// Returns a text such as "the writes that west has acknowledged after 2026-03-01 12:00:00.250 UTC (2 s ago)".
std::string WritesAtRiskText(const SitesView& view, const SitesView::OfSite& site);
// Returns a text such as "west has not answered for 12 s (connection refused)", or "" if the link works.
std::string LinkTroubleText(const SitesView::OfSite& site);
// Returns a text such as "all sites write; home east".
std::string SharingText(const SitesView::OfBucket& bucket);
// Returns a text such as "site east, linked to west (lag 12 ms); shared buckets: web, carts".
std::string SitesSummary(const SitesView& view);
// Returns a progress bar such as "[======>    ]  31 %" for a comparison with another site. `marks` is the number of
// segments left to compare, and `marks_most` the total, which must not be 0.
std::string WalkBar(uint64_t marks, uint64_t marks_most);
// Returns one sentence for each problem that an operator should know of.
std::vector<std::string> SiteProblems(const SitesView& view);
// Returns a warning if the sites share a Redis database but not the libraries of Redis functions. Returns "" otherwise.
std::string UnsharedFunctionsText(const SitesView& view, const ClusterState& state);
inline constexpr char kShareFunctionsCommand[] = "henge bucket share redis-functions";

void PrintSites(const SitesView& view, std::ostream& out);
Json SitesJson(const SitesView& view);
Json SharedBucketJson(const SitesView::OfBucket& bucket);

}  // namespace henge::cli
