// One simulated run with several sites. Clients and faults act according to a plan, the sites catch up, and then all
// checkers run.
#pragma once

#include "tests/sim/sites/site_run.h"

namespace henge::sim {

// Runs the kind of simulation that `plan` selects, and returns its result.
SiteRun RunSites(const SitePlan& plan, bool keeps_log = false);

}  // namespace henge::sim
