// The checks of `henge doctor` on tablets, the ranges of slots into which a bucket is divided. The checks do no I/O.
#pragma once

#include <vector>

#include "tools/cli/doctor/cluster_checks.h"
#include "tools/cli/doctor/finding.h"

namespace henge::cli {

// Warns of splits that are paused or waiting, and of tablets that are too coarse but won't split by themselves.
void CheckTablets(const ExaminedCluster& cluster, std::vector<Finding>* findings);

}  // namespace henge::cli
