// Selects the simulated runs in which a deliberately planted bug can have a visible effect.
#pragma once

#include "tests/sim/world.h"

namespace henge::sim {

Profile ProfileFor(PlantedBug bug);
// Returns whether a run with these options has what `bug` needs to show itself. Other runs would only waste time.
bool CanShow(PlantedBug bug, Profile profile, const WorldOptions& options);

}  // namespace henge::sim
