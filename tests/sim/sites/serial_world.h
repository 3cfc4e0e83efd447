// A simulated run with one client whose commands never overlap. Whatever happens between the commands, each reply must
// equal the reply of a single Redis server. A wrong clock may change only the moment of an expiry (I54).
#pragma once

#include "tests/sim/sites/site_run.h"

namespace henge::sim {

SitePlan SerialPlanOfSeed(uint64_t seed);
SiteRun RunSerialStory(const SitePlan& plan, bool keeps_log);

}  // namespace henge::sim
