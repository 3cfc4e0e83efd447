// The shapes of network cuts: which directions between members are cut. Pure, except for the random draws.
//
// Clients reach every node throughout. That is the harder case, because both sides take writes.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "tests/sim/seams/sim_network.h"
#include "tests/sim/seams/sim_random.h"

namespace henge::sim {

enum class CutShape : uint8_t {
  kIsolated,      // one member alone
  kPair,          // two members don't reach each other, all others reach both (H39)
  kOneWay,        // messages from one member to another are lost
  kUnheard,       // all messages from one member are lost
  kDeaf,          // all messages to one member are lost
  kSplit,         // two sides of about equal size
  kBridge,        // two sides, and one member that reaches both
  kMajorityRing,  // each member reaches a majority, no two the same one
};
inline constexpr int kCutShapes = 8;

// The cut directions: (from, to).
using Cuts = std::vector<std::pair<HostId, HostId>>;

// Cuts of this shape among members 1 to `members` (at least 2). `random` chooses the affected members.
Cuts CutsOf(CutShape shape, uint32_t members, SimRandom* random);

// Draws kIsolated most often, because most real cuts isolate one node.
CutShape DrawShape(SimRandom* random);

}  // namespace henge::sim
