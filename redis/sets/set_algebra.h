// The commands for unions, intersections and differences of sets and sorted sets.
//
// An intersection iterates only over its smallest input, and a difference only over its first input.
#pragma once

#include <cstdint>

#include "redis/command_call.h"

namespace henge {

enum class SetOperation : uint8_t { kUnion, kIntersection, kDifference };
// What a command does with the result.
enum class SetResult : uint8_t { kReturn, kStore, kCount };

void RunSetAlgebra(CommandCall& call, SetOperation operation, SetResult result);
// Runs the command on sorted sets. An input may also be a plain set, whose members have the score 1.
void RunSortedSetAlgebra(CommandCall& call, SetOperation operation, SetResult result);

}  // namespace henge
