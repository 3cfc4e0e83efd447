// Computes the position of a list's item, which is the name of its member (docs/internals/FORMAT.md). Pure.
//
//   position := digit+ writer        each 8 bytes, big-endian; the writer's lowest bit is set
//
// Positions compare as bytes. No item ever moves, so a merge neither duplicates nor reorders items. The writer's id
// keeps the positions distinct that two sides of a network partition make.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "redis/keyspace.h"

namespace henge {

enum class ListEnd : uint8_t { kLeft, kRight };

// Returns the position for a push at `end`. `outermost` is the current position at that end, or empty. The result has
// one digit: 2^63 + stamp on the right and its complement on the left, unless `outermost` is already further out.
std::string PositionBeyond(std::string_view outermost, ListEnd end, const Keyspace::Origin& origin);

// Returns a position between `lower` and `upper`. An empty position is no bound. Repeated insertions in one direction
// add a digit every 500,000 items. Insertions that always go between the two latest add about 2 bits each.
std::string PositionBetween(std::string_view lower, std::string_view upper, uint64_t writer);

}  // namespace henge
