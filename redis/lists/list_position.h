// Pure functions that compute the position of a list's item. The position is the name under which the item is stored as
// a member of the list (docs/internals/FORMAT.md).
//
//   position := digit+ writer        each 8 bytes, big-endian; the writer's lowest bit is set
//
// Positions compare as bytes. No item ever moves, so a merge neither duplicates nor reorders items. Because of the
// writer's id, the two sides of a network partition never make the same position.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "redis/keyspace.h"

namespace henge {

enum class ListEnd : uint8_t { kLeft, kRight };

// Returns the position for a push at `end`. `outermost` is the position of the item now at that end, or empty. The
// result has one digit, which is 2^63 + `origin.stamp` for the right end and the complement of that for the left end.
// If `outermost` already lies beyond that digit, the result lies beyond `outermost` instead.
std::string PositionBeyond(std::string_view outermost, ListEnd end, const Keyspace::Origin& origin);

// Returns a position between `lower` and `upper`; an empty argument means no limit on that side. Repeated insertions in
// one direction lengthen the position by a digit every 500,000 items. Insertions that always go between the two newest
// items lengthen it by about 2 bits each.
std::string PositionBetween(std::string_view lower, std::string_view upper, uint64_t writer);

}  // namespace henge
