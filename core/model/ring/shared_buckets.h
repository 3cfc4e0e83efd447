// Applies the site map, the list of sites and of the buckets that they share, to the buckets of one cluster. Also
// decides what clients may do with a shared bucket at this site (S3, S4, S21).
//
// The functions do no I/O.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// Creates, changes and drops shared buckets to match `state.sites.map`. A local bucket with the name or the Redis
// number of a shared one is renamed, so nothing is lost. If the map has removed this site, all its buckets become
// local. Returns RESOURCE_EXHAUSTED if there would be too many buckets or map entries.
absl::StatusOr<ClusterState> FollowSiteMap(ClusterState state);

// Returns the state with everything about sites removed. Clients get this form.
ClusterState WithoutSites(ClusterState state);

// What a request does with a bucket.
enum class BucketUse : uint8_t {
  kRead,
  kWrite,
  kConsume,  // pops an element or changes a stream, which two sites must not do at once
};

inline bool IsHome(SiteRole role) { return role == SiteRole::kHome || role == SiteRole::kOnlyWriter; }
// Returns whether the bucket has `writers = all`. Sites then merge its keys one by one, so a site may see only some
// writes of another site's transaction.
inline bool AllSitesWrite(SiteRole role) { return role == SiteRole::kHome || role == SiteRole::kGuest; }

inline bool Allows(SiteRole role, BucketUse use) {
  if (role <= SiteRole::kOnlyWriter) return true;
  return role == SiteRole::kGuest ? use != BucketUse::kConsume : role == SiteRole::kReader && use == BucketUse::kRead;
}

// Explains why this site refuses a request for a shared bucket. The text is a Redis error that begins with LOADING or
// READONLY.
std::string SiteRefusal(const ClusterState& state, const Bucket& bucket);

// Returns OK if this site's role for the bucket allows `use`. Otherwise returns the text of SiteRefusal(), as
// UNAVAILABLE or FAILED_PRECONDITION.
absl::Status CheckSiteRole(const ClusterState& state, const Bucket& bucket, BucketUse use);

// Returns FAILED_PRECONDITION if the bucket is shared. `use` completes "it can't ...", as in "be converted".
absl::Status CheckIsLocal(const Bucket& bucket, const char* use);

// Encode and decode the sites' section, which ends an encoded cluster state (docs/internals/FORMAT.md, "Sites").
void EncodeSites(const ClusterState& state, ByteWriter* out);
void DecodeSites(ByteReader* in, ClusterState* state);

}  // namespace henge
