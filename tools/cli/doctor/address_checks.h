// Finds the members whose own client addresses don't work, although another node reaches them.
#pragma once

#include <string>
#include <vector>

#include "henge/admin.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/doctor/finding.h"

namespace henge::cli {

// Gives each such address the whole timeout, and blocks meanwhile. Behind a load balancer or a tunnel no address is
// expected to work. So an address counts only if it is an endpoint, or if this machine reaches further members at
// theirs.
std::vector<Finding> CheckAddresses(const std::vector<MemberAnswer>& answers, const std::vector<std::string>& endpoints,
                                    const AdminOptions& options);

}  // namespace henge::cli
