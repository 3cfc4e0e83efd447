// Administers several sites on this machine, as an operator would. The calls block the thread that drives the cluster.
// A wait that times out returns DEADLINE_EXCEEDED and says what is missing.
#pragma once

#include <chrono>
#include <cstdint>

#include "absl/status/statusor.h"
#include "henge/sites.h"
#include "tools/chaos/cluster/local_cluster.h"

namespace henge::chaos {

// Sends the administrative request `order` to any node of `site`, and returns that node's view of all sites.
absl::StatusOr<SitesView> OrderSite(const Servers& servers, const Nodes& site, const SitesOrder& order);

// Links the local clusters as sites: makes the first cluster a site, and then adds the others to it.
absl::Status JoinAsSites(const LocalCluster& cluster);
// Waits until each node serves at least `count` buckets that the sites share, and no bucket is still being copied from
// another site.
absl::Status AwaitSharedBuckets(const Servers& servers, size_t count);
// Waits until every site that is not lost has all writes that any of these sites acknowledged before this call.
absl::Status AwaitShipped(const Servers& servers, std::chrono::seconds time);

struct SiteComparison {
  uint64_t compared = 0;  // The number of records compared, summed over both sides of each link.
  uint64_t differed = 0;
};
// Makes each site compare all shared records with the other sites. No client may write meanwhile.
absl::StatusOr<SiteComparison> CompareAllSites(const Servers& servers, std::chrono::seconds time);

}  // namespace henge::chaos
