// The databases of the Redis port: buckets that have a number. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// Null if no bucket has this number yet.
const Bucket* FindDatabase(const ClusterState& state, int number);
// The bucket that has the number, or else the one that gets it at its first use: "redis-3". Roles go by this name.
std::string DatabaseName(const ClusterState& state, int number);

// The partition of a together bucket. "redis-0" to "redis-15" share one, so that a command can use several of them.
PartitionId HomeOfBucket(std::string_view name);

// Makes the database that nobody has configured. ALREADY_EXISTS: a bucket has the number. FAILED_PRECONDITION: its name
// belongs to a bucket that can't take the number. Other errors as CreateBucket().
absl::StatusOr<ClusterState> CreateDatabase(const ClusterState& state, int number);

// It holds the libraries of all databases, as the fields of one hash.
inline constexpr char kFunctionBucket[] = "redis-functions";
inline constexpr char kLibrariesKey[] = "libraries";

// For all databases, also later ones. FAILED_PRECONDITION: the cluster version has no databases.
absl::StatusOr<ClusterState> WithKeyEvents(const ClusterState& state, uint32_t mask);

// For clients that know no typed buckets. They see last-writer-wins buckets, which also show one value for a key.
ClusterState WithoutTypes(ClusterState state);

}  // namespace henge
