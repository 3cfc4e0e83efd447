// A simulated run in which only one site, the home, may write a bucket. Site 0 dies or is cut off, and an operator
// forces the home to another site. No site may show half a transaction (I51), and in the end no increment, job or
// stream entry may be lost (I55).
#pragma once

#include "tests/sim/sites/site_run.h"

namespace henge::sim {

SitePlan ForcedPlanOfSeed(uint64_t seed);
SiteRun RunForcedStory(const SitePlan& plan, bool keeps_log);

}  // namespace henge::sim
