// The orders and waits of an operator of several sites on this machine. They block the thread that drives the cluster.
// A wait that ends without success returns DEADLINE_EXCEEDED, with what is missing.
#pragma once

#include <chrono>
#include <cstdint>

#include "absl/status/statusor.h"
#include "henge/sites.h"
#include "tools/chaos/cluster/local_cluster.h"

namespace henge::chaos {

// To any node of `site`.
absl::StatusOr<SitesView> OrderSite(const Servers& servers, const Nodes& site, const SitesOrder& order);

// Makes the first cluster a site, and adds the others.
absl::Status JoinAsSites(const LocalCluster& cluster);
// Until each node serves at least `count` shared buckets, and none is loading.
absl::Status AwaitSharedBuckets(const Servers& servers, size_t count);
// Until the sites that are not lost have all writes that any of them has acknowledged before this call.
absl::Status AwaitShipped(const Servers& servers, std::chrono::seconds time);

struct SiteComparison {
  uint64_t compared = 0;  // records, from each side of each link
  uint64_t differed = 0;
};
// Has each site compare all shared records with the others. No client writes meanwhile.
absl::StatusOr<SiteComparison> CompareAllSites(const Servers& servers, std::chrono::seconds time);

}  // namespace henge::chaos
