// How the site map shapes the buckets of one cluster, and what clients may do with them there (S3, S4, S21).
//
// Pure.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// Makes the buckets follow `state.sites.map`: it creates, changes and drops the shared ones. A local bucket with the
// name or the Redis number of a shared one is renamed, so nothing is lost. If the map has removed this site, all its
// buckets become local. RESOURCE_EXHAUSTED: there would be too many buckets or entries.
absl::StatusOr<ClusterState> FollowSiteMap(ClusterState state);

// The state of the same cluster as no site. Clients get this.
ClusterState WithoutSites(ClusterState state);

// What a request does with a bucket.
enum class BucketUse : uint8_t {
  kRead,
  kWrite,
  kConsume,  // it pops an element or changes a stream, which two sites must not do at once
};

inline bool IsHome(SiteRole role) { return role == SiteRole::kHome || role == SiteRole::kOnlyWriter; }
// Whether the bucket has `writers = all`. Its keys then merge one by one, and no site sees whole transactions.
inline bool AllSitesWrite(SiteRole role) { return role == SiteRole::kHome || role == SiteRole::kGuest; }

inline bool Allows(SiteRole role, BucketUse use) {
  if (role <= SiteRole::kOnlyWriter) return true;
  return role == SiteRole::kGuest ? use != BucketUse::kConsume : role == SiteRole::kReader && use == BucketUse::kRead;
}

// Why the bucket's role doesn't allow a use, as a Redis error: it begins with LOADING or READONLY.
std::string SiteRefusal(const ClusterState& state, const Bucket& bucket);

// The same as UNAVAILABLE or FAILED_PRECONDITION; OK if the use is allowed.
absl::Status CheckSiteRole(const ClusterState& state, const Bucket& bucket, BucketUse use);

// FAILED_PRECONDITION if the bucket is shared. `use` is such as "be converted".
absl::Status CheckIsLocal(const Bucket& bucket, const char* use);

// The end of a cluster state's bytes: docs/internals/FORMAT.md, "Sites".
void EncodeSites(const ClusterState& state, ByteWriter* out);
void DecodeSites(ByteReader* in, ClusterState* state);

}  // namespace henge
