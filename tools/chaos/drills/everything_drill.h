// The drill `everything`. Operators repeat their tasks independently of each other and of the faults, so that any two
// of them can overlap.
#pragma once

#include "tools/chaos/drills/drill.h"

namespace henge::chaos {

// Runs `faults` on this thread. Meanwhile runs each operator's task, such as a backup, at least once on a thread of its
// own. Returns when the faults and all tasks have ended.
absl::Status RunTasksBeside(Stage& stage, Drill::Step faults);

}  // namespace henge::chaos
