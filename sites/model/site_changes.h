// The changes of sites and shared buckets, as edits of a cluster state (S2 to S4, S20, S21).
//
// Pure. An edit may run several times, each on the newest state. After an error the state must not be used.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "sites/model/site_order.h"

namespace henge {

using SiteEdit = std::function<absl::Status(ClusterState*)>;

// The edited state, in which the buckets follow the map. ALREADY_EXISTS if that is `state` itself.
absl::StatusOr<ClusterState> ApplySiteEdit(const ClusterState& state, const SiteEdit& edit);
bool SaysUnchanged(const absl::Status& status);

// Tells two clusters apart, even if they were made from the same settings.
uint64_t ClusterIdentity(const ClusterState& state);

absl::Status CheckIsSite(const ClusterState& state);
// Of the sites that are not removed.
absl::StatusOr<const Site*> FindSiteNamed(const ClusterState& state, const std::string& name);
absl::Status CheckSiteName(const std::string& name);
absl::Status CheckSiteAddresses(const std::vector<std::string>& addresses);

// These take the id, the name and the addresses of `site`. A new site has its former generation there.
absl::Status InitSite(Site site, ClusterState* state);
absl::Status AddSite(Site site, ClusterState* state);

// Whether this cluster can become the site `name` of `map`, or is that already. Its buckets are not looked at.
absl::Status CheckMayJoin(const ClusterState& state, const std::string& name, const SiteMap& map);
absl::Status JoinAsSite(const std::string& name, const SiteMap& map, ClusterState* state);

// The buckets that would give way to `share`, and so must be empty. An error for one that can't.
absl::StatusOr<std::vector<Bucket>> RivalsOf(const ClusterState& state, const Share& share);

absl::Status RemoveSite(const std::string& name, bool force, ClusterState* state);
absl::Status PauseSite(const std::string& name, bool paused, ClusterState* state);

// The entry with which this site would share a local bucket.
absl::StatusOr<Share> ShareOf(const ClusterState& state, const SiteOrder& order, ShareId id);
absl::Status ShareBucket(const SiteOrder& order, ShareId id, ClusterState* state);

// Only at the bucket's home, unless it is forced. `home` is 0 if that stays.
absl::Status ChangeHome(ShareId share, SiteId home, bool only_writer, bool force, ClusterState* state);

// The other sites from which a bucket that is loading awaits a flush (S21).
std::vector<SiteId> SourcesOf(const SiteState& sites, const Share& share);

}  // namespace henge
