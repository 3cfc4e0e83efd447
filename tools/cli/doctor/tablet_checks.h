// The checks of `henge doctor` on the tablets of spread buckets. Pure.
#pragma once

#include <vector>

#include "tools/cli/doctor/cluster_checks.h"
#include "tools/cli/doctor/finding.h"

namespace henge::cli {

// Warns of each bucket that has fewer tablets than the cluster has shards, or that burdens one member.
void CheckTablets(const ExaminedCluster& cluster, std::vector<Finding>* findings);

}  // namespace henge::cli
