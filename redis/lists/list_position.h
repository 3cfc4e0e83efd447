// The position of a list's item, which is the name of its member (docs/internals/FORMAT.md). Pure.
//
//   position := digit+ writer        each 8 bytes, big-endian; the writer's lowest bit is set
//
// Positions compare as bytes. No item ever moves, so a merge neither doubles nor reorders any. The writer keeps apart
// the positions that two sides of a network partition make.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "redis/keyspace.h"

namespace henge {

enum class ListEnd : uint8_t { kLeft, kRight };

// For a push. `outermost` is the position at that end, or empty. The one digit is 2^63 + stamp on the right and its
// complement on the left, unless `outermost` is further out.
std::string PositionBeyond(std::string_view outermost, ListEnd end, const Keyspace::Origin& origin);

// An empty position is no bound. A run of insertions in one direction adds a digit for each 500,000. Insertions that
// always go between the two latest add about 2 bits each.
std::string PositionBetween(std::string_view lower, std::string_view upper, uint64_t writer);

}  // namespace henge
