// The databases of the Redis port: buckets that have a number. Pure.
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

// Returns the partition of a together bucket. "redis-0" to "redis-15" share one, so that a command can use several.
PartitionId HomeOfBucket(std::string_view name);

// Creates the default bucket for database `number`. Returns ALREADY_EXISTS if a bucket has the number, and
// FAILED_PRECONDITION if the default name belongs to a bucket that can't take it. Other errors are as in
// CreateBucket().
absl::StatusOr<ClusterState> CreateDatabase(const ClusterState& state, int number);

// This bucket holds the function libraries of all databases, as the fields of the hash kLibrariesKey.
inline constexpr char kFunctionBucket[] = "redis-functions";
inline constexpr char kLibrariesKey[] = "libraries";

// Sets the key events of all databases, including future ones. Returns FAILED_PRECONDITION if the cluster version has
// no databases.
absl::StatusOr<ClusterState> WithKeyEvents(const ClusterState& state, uint32_t mask);

// Returns the state for clients that know no typed buckets. Typed buckets appear as last-writer-wins buckets, which
// also show one value per key.
ClusterState WithoutTypes(ClusterState state);

}  // namespace henge
