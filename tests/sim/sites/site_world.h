// One run of a world with several sites: clients and faults by a plan, then rest, and the verdict of all checkers.
#pragma once

#include "tests/sim/sites/site_run.h"

namespace henge::sim {

// Runs the story that the plan names.
SiteRun RunSites(const SitePlan& plan, bool keeps_log = false);

}  // namespace henge::sim
