// An operator's changes to the buckets of a cluster, as functions from one cluster state to the next.
//
// Pure. The StateKeeper raises the version and proposes the result. If another proposal wins, it makes the change again
// from the state that won, so that each call sees what it really changes.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/model/ring/bucket.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// Where the keys of a typed bucket lie: in one partition, or all over the ring.
enum class BucketPlacement : uint8_t { kTogether, kSpread };

// As a bucket's number on the Redis port: it has none.
inline constexpr int kNoRedisDb = -1;

// An absent setting stays as it is; a new bucket gets the default.
struct BucketSettings {
  std::optional<uint32_t> read_quorum;   // 0 = a majority
  std::optional<uint32_t> write_quorum;  // 0 = a majority
  std::optional<BucketMode> mode;
  std::optional<Durability> durability;
  std::optional<uint64_t> ttl_ms;    // 0 = none
  std::optional<int> redis_db = {};  // or kNoRedisDb
  // Of a cache.
  std::optional<uint64_t> bytes_max = {};
  std::optional<EvictionPolicy> eviction = {};
  // Of a new spread bucket that is typed.
  TabletMap tablets = {};
};

// Adds a bucket under an id that was never used (P34). ALREADY_EXISTS: a bucket has this name. INVALID_ARGUMENT: a bad
// name, a quorum above N, a TTL that is too long, or a bad number. RESOURCE_EXHAUSTED: too many buckets.
// FAILED_PRECONDITION: the cluster version has no such kind of bucket, or another bucket has the number.
absl::StatusOr<ClusterState> CreateBucket(const ClusterState& state, std::string_view name, ConflictPolicy conflict,
                                          const BucketSettings& settings);
absl::StatusOr<ClusterState> CreateTypedBucket(const ClusterState& state, std::string_view name,
                                               BucketPlacement placement, const BucketSettings& settings);
absl::StatusOr<ClusterState> CreateCache(const ClusterState& state, std::string_view name, BucketPlacement placement,
                                         const BucketSettings& settings);

// The sum of the bounds of all caches.
uint64_t CacheBytesOf(const ClusterState& state);
// FAILED_PRECONDITION if `bucket` is a cache, for a use that needs records. `use` is such as "be watched".
absl::Status CheckIsStored(const Bucket& bucket, const char* use);

// Changes the present `settings`; the conflict policy never changes (P34). NOT_FOUND: no such bucket. INVALID_ARGUMENT:
// as above, or `settings` is empty.
absl::StatusOr<ClusterState> SetBucket(const ClusterState& state, std::string_view name,
                                       const BucketSettings& settings);

// Removes the bucket: its records are no longer readable, and its id never comes back. NOT_FOUND;
// FAILED_PRECONDITION for "default", which clients that name no bucket use.
absl::StatusOr<ClusterState> DropBucket(const ClusterState& state, std::string_view name);

// The NOT_FOUND error of these functions; it suggests the bucket with the nearest name.
absl::Status NoSuchBucket(const ClusterState& state, std::string_view name);

// The words for these settings on the wire and the command line: "siblings", "lww"; "sloppy", "strict"; "fsync". For
// another word INVALID_ARGUMENT lists them, and for "relaxed" it says that this version doesn't serve it.
const char* NameOf(ConflictPolicy conflict);
const char* NameOf(BucketMode mode);
const char* NameOf(Durability durability);
const char* NameOf(EvictionPolicy policy);
absl::StatusOr<EvictionPolicy> ParseEvictionPolicy(std::string_view word);
absl::StatusOr<ConflictPolicy> ParseConflict(std::string_view word);
absl::StatusOr<BucketMode> ParseBucketMode(std::string_view word);
absl::StatusOr<Durability> ParseDurability(std::string_view word);

// "versioned", "linearizable", "typed" or "cache". The conflict policy of the second is "none".
const char* KindOf(const Bucket& bucket);
// "together" or "spread". Only a typed bucket can be the first.
const char* PlacementOf(const Bucket& bucket);
// Together if `word` is empty.
absl::StatusOr<BucketPlacement> ParsePlacement(std::string_view word);
// Either word may be empty.
absl::StatusOr<ConflictPolicy> ParseKindAndConflict(std::string_view kind, std::string_view conflict);

}  // namespace henge
