// Chooses the tablets of a spread bucket from an operator's options. Pure.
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
    kUnsaid,  // like kAuto, but Redis databases share their tablets; kPerSlot before cluster version 0.5
    kAuto,    // two tablets for each shard of the cluster, and at least `count`
    kCount,
    kPerSlot,
  };
  Kind kind = Kind::kUnsaid;
  size_t count = 0;
  int shards = 1;  // The shards per member, as estimated by the member that takes the request.
};

// Returns the total number of shards of the members that may own partitions.
uint32_t CountShards(const ClusterState& state, int shards_of_member);
// Returns the total number of tablets of the buckets that list their tablets.
size_t CountTablets(const ClusterState& state);

// Parses the option --tablets. `word` is empty, "auto", "auto:" followed by a minimum, "per-slot" or a number.
absl::StatusOr<TabletWish> ParseTabletWish(std::string_view word, int shards);

// Returns whether the number of these tablets follows the cluster's size, as far as `state` alone can tell.
bool HasAutomaticTablets(const TabletMap& tablets, const ClusterState& state);
// Returns the --tablets word for a bucket that begins with at least `count` tablets, and then follows the cluster's
// size.
std::string AutomaticTabletsWord(size_t count);
// Strips the prefix "auto:" from `word`, if it has that prefix.
std::string_view WithoutAutomaticPrefix(std::string_view word);

// Chooses a new bucket's tablets. Buckets with equally many tablets get the same ones, so that they share their batches
// and MOVE works between them. `is_database` is true for a stored bucket with a Redis number.
absl::StatusOr<TabletMap> ChooseTablets(const ClusterState& state, const TabletWish& options, bool is_database);

// Returns the state for clients of release 0.4. They see a ranged bucket as a per-slot one, which costs only a hop.
ClusterState WithoutTablets(ClusterState state);

}  // namespace henge
