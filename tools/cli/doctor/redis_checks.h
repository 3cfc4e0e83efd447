// The checks of `henge doctor` on one member's Redis and Memcached ports. They judge the member's recent metrics. The
// code does no I/O.
#pragma once

#include <string>
#include <vector>

#include "henge/admin.h"
#include "tools/cli/doctor/finding.h"

namespace henge::cli {

void CheckRedisSide(const std::string& member, const NodeStatus& status, std::vector<Finding>* findings);

}  // namespace henge::cli
