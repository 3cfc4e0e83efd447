// A story in which the home of a single-writer bucket is forced away from site 0, which has died or is only cut off. No
// site may show half a transaction (I51), and in the end no count, job or stream entry may be lost (I55).
#pragma once

#include "tests/sim/sites/site_run.h"

namespace henge::sim {

SitePlan ForcedPlanOfSeed(uint64_t seed);
SiteRun RunForcedStory(const SitePlan& plan, bool keeps_log);

}  // namespace henge::sim
