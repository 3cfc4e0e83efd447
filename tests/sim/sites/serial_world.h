// One client whose commands never overlap. Whatever happens between them, each reply must be that of one Redis, and
// only the moment of an expiry may depend on a wrong clock (I54).
#pragma once

#include "tests/sim/sites/site_run.h"

namespace henge::sim {

SitePlan SerialPlanOfSeed(uint64_t seed);
SiteRun RunSerialStory(const SitePlan& plan, bool keeps_log);

}  // namespace henge::sim
