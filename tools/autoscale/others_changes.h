// What somebody else has done to the cluster, as far as it keeps the autoscaler from its next step. Pure.
#pragma once

#include <string>
#include <vector>

#include "tools/autoscale/cluster_look.h"
#include "tools/autoscale/journal.h"

namespace henge::autoscale {

// "2 nodes have joined that the autoscaler did not ask for: x7, x8".
std::string CountUnasked(const std::vector<std::string>& names);

// The placements that plans have carried out, as far as looks can tell. `before` is the result for the last look.
//
// The owners show that only if some of them lack some partitions. Until then, and for a member without data, each
// placement counts as staged that is not the first one.
Placements SettledIn(const ClusterLook& look, const Placements& before);

// The next plan also carries out what an operator has staged: a leave, a weight or a zone. So only an operator commits
// it. Says how; empty if the plan does nothing but the change of the member `own`.
std::string StagedBeside(const ClusterLook& look, const Placements& settled, const std::string& own);

// The members with their weights and zones, and who leaves besides `own`. Equal texts lead to equal shares.
std::string SettingsIn(const ClusterLook& look, const std::string& own);

}  // namespace henge::autoscale
