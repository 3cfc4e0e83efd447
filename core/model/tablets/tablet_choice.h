// Turns an operator's wish for tablets into those of a spread bucket. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// Of all buckets together, since each member copies the cluster state at each change.
inline constexpr size_t kTabletsOfClusterMax = 65'536;

struct TabletWish {
  enum class Kind : uint8_t {
    kUnsaid,  // as kAuto, but Redis databases share their tablets, and before cluster version 0.5 it is kPerSlot
    kAuto,    // two for each shard of the cluster, and at least `count`
    kCount,
    kPerSlot,
  };
  Kind kind = Kind::kUnsaid;
  size_t count = 0;
  int shards = 1;  // of each member, as far as the asked one can tell
};

// Of all members that may own partitions.
uint32_t CountShards(const ClusterState& state, int shards_of_member);
// Of all buckets that list theirs.
size_t CountTablets(const ClusterState& state);

// `word` is empty, "auto", "auto:" with the least number, "per-slot" or a number.
absl::StatusOr<TabletWish> ParseTabletWish(std::string_view word, int shards);

// Returns whether the number of these tablets follows the cluster, as far as `state` alone shows that.
bool HasAutomaticTablets(const TabletMap& tablets, const ClusterState& state);
// Returns the word for a new bucket that begins with at least `count` tablets, and whose number follows the cluster.
std::string AutomaticTabletsWord(size_t count);
// Returns the number in such a word, and any other word as it is.
std::string_view WithoutAutomaticPrefix(std::string_view word);

// Buckets with equally many tablets get the same ones. They then share their batches, and MOVE works between them.
// `is_database` holds for a stored bucket with a Redis number.
absl::StatusOr<TabletMap> ChooseTablets(const ClusterState& state, const TabletWish& wish, bool is_database);

// For clients of release 0.4. They take such a bucket for one with a partition for each slot, which costs only a hop.
ClusterState WithoutTablets(ClusterState state);

}  // namespace henge
