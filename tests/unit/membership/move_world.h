// The states that the model of a move explores. Plain values.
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

using Mask = uint8_t;  // a set of nodes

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

// One decided version. Versions form a tree, because a history may turn back anywhere.
struct Decided {
  PartitionLayout layout;
  int parent = -1;
  uint64_t version = 1;
  size_t plans = 0;  // begun so far
  int aborts = 0;
  Mask owners = 0;
  Mask others = 0;  // that hold the partition, too
  Mask former = 0;  // that have to give it up
};

enum class Phase : uint8_t { kIdle, kRuns, kSpreads, kOver };

// One instant. Only bytes, so that states compare and hash as such.
struct World {
  uint8_t decided = 0;
  std::array<uint8_t, kNodes> at{};     // the version that each node knows
  Mask has = 0;                         // the record
  Mask lost = 0;                        // reads don't count (P15)
  std::array<uint8_t, kNodes> heard{};  // with whom each has compared since
  Mask ready = 0;                       // nobody has to wait for them any more, as far as they have told
  Mask staged = 0;                      // have read a page, and not stored it yet
  Mask staged_has = 0;                  // it has the record; otherwise the value from before the write
  Mask staged_old = 0;                  // it was read before the key was reaped
  Mask dropping = 0;                    // have found their records on all holders, and nothing has come since
  uint8_t reaped = 0;
  uint8_t wipes = 0;
  uint8_t rolled_back = 0;
  Phase write = Phase::kIdle;
  uint8_t write_by = 0;
  uint8_t write_at = 0;  // the version that it began with
  Mask write_acks = 0;
  Phase read = Phase::kIdle;
  uint8_t read_by = 0;
  uint8_t read_at = 0;
  Mask read_answers = 0;
  Mask read_found = 0;
  uint8_t must = 0;       // a strict read that begins now must show the write
  uint8_t read_must = 0;  // as of the start of the read

  bool operator==(const World& other) const { return std::memcmp(this, &other, sizeof(World)) == 0; }
  template <class H>
  friend H AbslHashValue(H h, const World& w) {
    return H::combine(std::move(h), std::string_view(reinterpret_cast<const char*>(&w), sizeof(World)));
  }
};
static_assert(std::has_unique_object_representations_v<World>);

}  // namespace henge::move_test
