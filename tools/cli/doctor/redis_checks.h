// What `henge doctor` finds on the Redis and Memcached side of one member, by what it has counted lately. Pure.
#pragma once

#include <string>
#include <vector>

#include "henge/admin.h"
#include "tools/cli/doctor/finding.h"

namespace henge::cli {

void CheckRedisSide(const std::string& member, const NodeStatus& status, std::vector<Finding>* findings);

}  // namespace henge::cli
