// Formats the caches for `henge status`, from the metrics of the members that answer. The code does no I/O.
#pragma once

#include <ostream>
#include <vector>

#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

Json CachesJson(const ClusterState& state, const std::vector<MemberAnswer>& answers);
// Prints a table of the caches. Prints nothing if the cluster has no cache.
void PrintCaches(const ClusterState& state, const std::vector<MemberAnswer>& answers, std::ostream& out);

}  // namespace henge::cli
