// One run of a world with several sites: clients and faults by a plan, then rest, and the verdict of all checkers.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/sites/site_plan.h"

namespace henge::sim {

struct SiteRun {
  Violations violations;
  uint64_t fingerprint = 0;  // equal for two runs of one plan
  uint64_t acks = 0;
  uint64_t checks = 0;  // of recovery points and waits
  Duration time{0};     // virtual
  LinkFigures links;
  std::vector<std::string> log;  // of all nodes, in order, if it was asked for
};

SiteRun RunSites(const SitePlan& plan, bool keeps_log = false);

}  // namespace henge::sim
