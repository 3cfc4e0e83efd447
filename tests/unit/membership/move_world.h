// The states that the model checker explores for the move of a partition to other nodes.
#pragma once

#include <array>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "membership/topology/move_steps.h"
#include "tests/unit/membership/move_event.h"

namespace henge::move_test {

using Mask = uint8_t;  // A set of nodes, one bit for each.

constexpr Mask Bit(int node) { return static_cast<Mask>(1 << node); }
constexpr bool In(Mask mask, int node) { return (mask & Bit(node)) != 0; }
inline int Count(Mask mask) { return __builtin_popcount(mask); }
inline int NodeOf(MemberId id) { return static_cast<int>(id.value()) - 1; }
inline MemberId IdOf(int node) { return MemberId(static_cast<uint32_t>(node) + 1); }

inline PreferenceList ListOf(const std::vector<uint32_t>& nodes) {
  PreferenceList list;
  for (uint32_t node : nodes) list.push_back(MemberId(node));
  return list;
}

inline Mask MaskOf(const PreferenceList& list) {
  Mask mask = 0;
  for (MemberId id : list) mask |= Bit(NodeOf(id));
  return mask;
}

// One decided version of the cluster state. Versions form a tree, because a move may turn back at any step.
struct Decided {
  PartitionLayout layout;
  int parent = -1;
  uint64_t version = 1;
  size_t plans = 0;  // The number of plans begun so far.
  int aborts = 0;
  Mask owners = 0;
  Mask others = 0;  // The nodes that hold the partition besides the owners.
  Mask former = 0;  // The nodes that have to give the partition up.
};

enum class Phase : uint8_t { kIdle, kRuns, kSpreads, kOver };

// The state of the model at one instant. All fields are bytes, so a World is compared and hashed as raw memory.
struct World {
  uint8_t decided = 0;
  std::array<uint8_t, kNodes> at{};  // The decided version that each node knows.
  Mask has = 0;                      // The nodes that have the record.
  Mask lost = 0;                     // The nodes that may have lost data, so that their reads don't count (P15).
  // For each node in `lost`, the peers with which that node has compared its copy.
  std::array<uint8_t, kNodes> heard{};
  Mask ready = 0;   // The nodes that have reported that they are ready for the move's next step.
  Mask staged = 0;  // The nodes that have read a page of records from a peer, and not stored the page yet.
  // The nodes in `staged` whose page has the test's write. The other pages have the value from before the write.
  Mask staged_has = 0;
  Mask staged_old = 0;  // The nodes in `staged` whose page was read before the key's tombstone was erased.
  // The nodes about to delete their copy: they found their records on all new replicas, and received nothing since.
  Mask dropping = 0;
  uint8_t reaped = 0;
  uint8_t wipes = 0;
  uint8_t rolled_back = 0;
  Phase write = Phase::kIdle;
  uint8_t write_by = 0;
  uint8_t write_at = 0;  // The decided version with which the write began.
  Mask write_acks = 0;
  Phase read = Phase::kIdle;
  uint8_t read_by = 0;
  uint8_t read_at = 0;
  Mask read_answers = 0;
  Mask read_found = 0;
  uint8_t must = 0;       // Nonzero if a strict read that begins now must show the write.
  uint8_t read_must = 0;  // The value of `must` when the read began.

  bool operator==(const World& other) const { return std::memcmp(this, &other, sizeof(World)) == 0; }
  template <class H>
  friend H AbslHashValue(H h, const World& w) {
    return H::combine(std::move(h), std::string_view(reinterpret_cast<const char*>(&w), sizeof(World)));
  }
};
static_assert(std::has_unique_object_representations_v<World>);

}  // namespace henge::move_test
