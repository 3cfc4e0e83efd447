// An operator's order to create, change or drop a bucket, as it comes over the wire: its words and numbers are
// unchecked.
//
// Pure. ChangeOf makes it a change of the cluster state, which the StateKeeper proposes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "membership/state/state_change.h"

namespace henge {

struct BucketOrder {
  enum class Action : uint8_t { kCreate, kSet, kDrop, kAddKeyEvents };
  Action action = Action::kCreate;
  std::string name;
  std::string conflict;  // kCreate; empty = siblings
  std::optional<uint32_t> read_quorum;
  std::optional<uint32_t> write_quorum;
  std::string mode;        // empty = unchanged
  std::string durability;  // empty = unchanged
  std::optional<uint64_t> ttl_ms;
  std::string kind;                               // kCreate; empty = as `conflict` implies
  std::string placement = {};                     // kCreate; empty = together if it is typed, else spread
  std::optional<int> redis_db = {};               // -1 takes the number away
  std::optional<uint64_t> max_memory_bytes = {};  // of a cache
  std::string eviction = {};                      // of a cache; empty = unchanged
  // Redis databases that give up their names and numbers in the same step. Between two steps, a client's first use
  // would take the number again. Each keeps its keys, as "displaced-ID".
  std::vector<BucketId> displaced = {};
  std::string key_events = {};  // kAddKeyEvents: letters of notify-keyspace-events
  std::string tablets = {};     // kCreate; as ParseTabletWish takes it. It implies the placement spread
  int shards = 1;               // of this node
  bool shared = false;          // kCreate; it will be shared with other sites at once
};

// INVALID_ARGUMENT for an unknown word, or for a new kind, placement or conflict policy of an existing bucket.
// The change fails if it raises the bounds of all caches above `cache_bytes_max`.
absl::StatusOr<StateChange> ChangeOf(const BucketOrder& order, uint64_t cache_bytes_max = UINT64_MAX);

}  // namespace henge
