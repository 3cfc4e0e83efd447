// The drill `everything`. Operators repeat their tasks independently of each other and of the faults, so that any two
// of them can overlap.
#pragma once

#include "tools/chaos/drills/drill.h"

namespace henge::chaos {

// Runs `faults` on this thread, and each task at least once on a thread of its own. Returns when all have ended.
absl::Status RunTasksBeside(Stage& stage, Drill::Step faults);

}  // namespace henge::chaos
