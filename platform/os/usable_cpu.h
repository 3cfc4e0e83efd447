// How much CPU time this process may use: the least of its cores and the quotas of its control groups.
#pragma once

#include <string>

namespace henge {

// In cores: half of one is 0.5.
double UsableCores();

// The least quota of the control groups that `membership` (/proc/self/cgroup) names, and of the groups around them.
// `mount` is /sys/fs/cgroup. Infinite if there is none.
double CgroupCpuLimit(const std::string& membership, const std::string& mount);

}  // namespace henge
