// Pure functions that choose the tablets of a bucket whose keys are spread over all nodes, from an operator's options.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// Bounds the tablets of all buckets together, because each member copies the cluster state at every change.
inline constexpr size_t kTabletsOfClusterMax = 65'536;

struct TabletWish {
  enum class Kind : uint8_t {
    // No option was given. Acts like kAuto, except that a Redis database reuses the tablets of another database. Before
    // cluster version 0.5 it acts like kPerSlot.
    kUnsaid,
    kAuto,  // two tablets for each shard of the cluster, and at least `count`
    kCount,
    kPerSlot,
  };
  Kind kind = Kind::kUnsaid;
  size_t count = 0;
  int shards = 1;  // The shards per member, as estimated by the member that takes the request.
};

// Returns the total number of shards of the members that may own partitions.
uint32_t CountShards(const ClusterState& state, int shards_of_member);
// Returns the total number of tablets in all buckets. Buckets with one tablet per slot don't count.
size_t CountTablets(const ClusterState& state);

// Parses the option --tablets. `word` is empty, "auto", "auto:" followed by a minimum, "per-slot" or a number.
absl::StatusOr<TabletWish> ParseTabletWish(std::string_view word, int shards);

// Returns whether these tablets split automatically as the cluster grows. That is false while the cluster has the size
// for which an operator chose their number. The result is a guess, because `state` lacks the members' shard counts.
bool HasAutomaticTablets(const TabletMap& tablets, const ClusterState& state);
// Returns the --tablets word for a bucket that begins with at least `count` tablets, and then follows the cluster's
// size.
std::string AutomaticTabletsWord(size_t count);
// Strips the prefix "auto:" from `word`, if it has that prefix.
std::string_view WithoutAutomaticPrefix(std::string_view word);

// Chooses a new bucket's tablets. Buckets with equally many tablets get the same partitions, so that their writes are
// replicated in common batches and the Redis command MOVE works between them. `is_database` is true for a bucket that
// has a Redis database number and is not a cache.
absl::StatusOr<TabletMap> ChooseTablets(const ClusterState& state, const TabletWish& options, bool is_database);

// Returns the state for clients of release 0.4, which don't know tablets. Each bucket with ranges of slots appears to
// have one partition per slot. Such a client may then ask the wrong node, which forwards the request.
ClusterState WithoutTablets(ClusterState state);

}  // namespace henge
