// What the commands on sites share: their orders to a cluster, and their waits. They block the command's thread.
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

// As OrderSites, with an error that says what to do about a node of an older release.
absl::StatusOr<SitesView> OrderSitesAt(const std::string& endpoints, const SitesOrder& order,
                                       const AdminOptions& options);
// To the cluster of --endpoint.
absl::StatusOr<SitesView> OrderOwnSite(Context& context, const SitesOrder& order);
// FAILED_PRECONDITION unless the cluster of --endpoint is a site.
absl::StatusOr<SitesView> LookAtOwnSite(Context& context);
// For commands that only mention sites: nothing if the cluster is none, or doesn't say.
std::optional<SitesView> SitesIfAny(Context& context);
// The same for a command that has asked the members.
std::optional<SitesView> SitesOfMembers(Context& context, const std::vector<MemberAnswer>& answers);

// A name may have had several sites, of which all but one are removed. That one is preferred. Null if there is none.
const SitesView::OfSite* FindSiteNamed(const SitesView& view, const std::string& name);
const SitesView::OfBucket* FindSharedBucket(const SitesView& view, const std::string& name);
// The sites that this one has links to. With a `name` only that one, or an error.
absl::StatusOr<std::vector<SitesView::OfSite>> LinkedSites(const SitesView& view, const std::string& name = "");

// Looks at the cluster of --endpoint until `missing` returns an empty text, and returns that look. Meanwhile it shows
// the text. An error of `missing` ends the wait, and so does --timeout.
using SitesCondition = std::function<absl::StatusOr<std::string>(const SitesView&)>;
absl::StatusOr<SitesView> AwaitSites(Context& context, const SitesCondition& missing);

// After a change: waits a moment until the connected sites know it. Names those that don't, and returns them.
std::vector<std::string> AwaitSameMap(Context& context);

}  // namespace henge::cli
