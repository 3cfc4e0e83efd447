// The changes of sites and shared buckets, as edits of a cluster state (S2 to S4, S20, S21).
//
// The functions are pure. An edit may run several times, each time on the newest state. After an error the edited state
// must not be used.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "sites/model/site_order.h"

namespace henge {

using SiteEdit = std::function<absl::Status(ClusterState*)>;

// Returns `state` after `edit`, with its buckets updated to match the site map. Returns ALREADY_EXISTS if nothing has
// changed.
absl::StatusOr<ClusterState> ApplySiteEdit(const ClusterState& state, const SiteEdit& edit);
bool SaysUnchanged(const absl::Status& status);

// Returns a number that tells two clusters apart, even if they were created from the same settings.
uint64_t ClusterIdentity(const ClusterState& state);

absl::Status CheckIsSite(const ClusterState& state);
// Looks `name` up among the sites that are not removed.
absl::StatusOr<const Site*> FindSiteNamed(const ClusterState& state, const std::string& name);
absl::Status CheckSiteName(const std::string& name);
absl::Status CheckSiteAddresses(const std::vector<std::string>& addresses);

// InitSite() and AddSite() use the id, the name and the addresses of `site`. For AddSite(), `site.generation` is the
// generation that the new cluster had as a former site.
absl::Status InitSite(Site site, ClusterState* state);
absl::Status AddSite(Site site, ClusterState* state);

// Returns OK if this cluster can become the site `name` of `map`, or already is that site. It doesn't check the
// cluster's buckets.
absl::Status CheckMayJoin(const ClusterState& state, const std::string& name, const SiteMap& map);
absl::Status JoinAsSite(const std::string& name, const SiteMap& map, ClusterState* state);

// Returns the local buckets that the shared bucket `share` would replace, and that must therefore be empty. Fails if
// one of them can't be replaced.
absl::StatusOr<std::vector<Bucket>> RivalsOf(const ClusterState& state, const Share& share);

absl::Status RemoveSite(const std::string& name, bool force, ClusterState* state);
absl::Status PauseSite(const std::string& name, bool paused, ClusterState* state);

// Returns the map entry with which this site would share the local bucket of `order`.
absl::StatusOr<Share> ShareOf(const ClusterState& state, const SiteOrder& order, ShareId id);
absl::Status ShareBucket(const SiteOrder& order, ShareId id, ClusterState* state);

// Changes which site is the home of a shared bucket, or whether only the home may write. Only the current home site may
// do so, unless `force` is set. A `home` of 0 keeps the current home.
absl::Status ChangeHome(ShareId share, SiteId home, bool only_writer, bool force, ClusterState* state);

// Returns the other sites whose writes must all have arrived before this site's copy of the shared bucket `share`
// counts as loaded (S21).
std::vector<SiteId> SourcesOf(const SiteState& sites, const Share& share);

}  // namespace henge
