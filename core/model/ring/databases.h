// The databases of the Redis port: buckets that have a number. The functions have no side effects.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// Returns the bucket of database `number`, or null if there is none yet.
const Bucket* FindDatabase(const ClusterState& state, int number);
// Returns the name of the database's bucket. If there is none yet, returns the name that it will get at its first use,
// such as "redis-3". Access roles refer to this name.
std::string DatabaseName(const ClusterState& state, int number);

// Returns the partition for a bucket of this name whose keys all lie together. The buckets "redis-0" to "redis-15" get
// the same partition, so that one command can use several databases.
PartitionId HomeOfBucket(std::string_view name);

// Creates the default bucket for database `number`. Returns ALREADY_EXISTS if a bucket has the number, and
// FAILED_PRECONDITION if a bucket with the default name exists but can't become this database. Other errors are as in
// CreateBucket().
absl::StatusOr<ClusterState> CreateDatabase(const ClusterState& state, int number);

// This bucket holds the function libraries of all databases, as the fields of the hash kLibrariesKey.
inline constexpr char kFunctionBucket[] = "redis-functions";
inline constexpr char kLibrariesKey[] = "libraries";

// Sets which keyspace notifications all databases publish, including future databases. Returns FAILED_PRECONDITION if
// the cluster version is too old for databases.
absl::StatusOr<ClusterState> WithKeyEvents(const ClusterState& state, uint32_t mask);

// Returns the cluster state for older clients that don't know typed buckets (buckets with Redis types). Typed buckets
// appear to them as last-writer-wins buckets, which also show one value per key.
ClusterState WithoutTypes(ClusterState state);

}  // namespace henge
