// Helpers with which the `henge site` commands send administrative requests (orders) to a cluster, and wait for their
// effect. They block the command's thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/sites.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

// Calls OrderSites. If the node runs a release without sites, returns an error that says how to upgrade.
absl::StatusOr<SitesView> OrderSitesAt(const std::string& endpoints, const SitesOrder& order,
                                       const AdminOptions& options);
// Sends `order` to the cluster of --endpoint.
absl::StatusOr<SitesView> OrderOwnSite(Context& context, const SitesOrder& order);
// Returns what the cluster of --endpoint knows about all sites, or FAILED_PRECONDITION if that cluster is not a site.
absl::StatusOr<SitesView> LookAtOwnSite(Context& context);
// Like LookAtOwnSite, but returns nullopt if the cluster is not a site or doesn't answer. It is for commands in whose
// output sites are only an extra.
std::optional<SitesView> SitesIfAny(Context& context);
// Like SitesIfAny, but sends no request if the members' `answers` show that the cluster is not a site.
std::optional<SitesView> SitesOfMembers(Context& context, const std::vector<MemberAnswer>& answers);

// Returns the site called `name`, or null. Removed sites may share a name with a live site, which is then preferred.
const SitesView::OfSite* FindSiteNamed(const SitesView& view, const std::string& name);
const SitesView::OfBucket* FindSharedBucket(const SitesView& view, const std::string& name);
// Returns the sites that this site has links to. If `name` is given, returns only that site, or an error if it is not
// linked.
absl::StatusOr<std::vector<SitesView::OfSite>> LinkedSites(const SitesView& view, const std::string& name = "");

// AwaitSites polls the cluster of --endpoint until `missing` returns "", and returns the last view. Meanwhile it shows
// the text that `missing` returns. An error from `missing` ends the wait, and so does --timeout. Each poll
// sends `look`.
using SitesCondition = std::function<absl::StatusOr<std::string>(const SitesView&)>;
absl::StatusOr<SitesView> AwaitSites(Context& context, const SitesCondition& missing, const SitesOrder& look = {});

// Waits briefly until the connected sites have learnt of the latest change to the sites or their shared buckets. Prints
// and returns the names of the sites that don't know of it yet.
std::vector<std::string> AwaitSameMap(Context& context);

}  // namespace henge::cli
