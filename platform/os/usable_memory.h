// How much memory this process may use: the least of the machine's memory and the limits of its control groups.
#pragma once

#include <cstdint>
#include <string>

namespace henge {

uint64_t UsableMemoryBytes();
uint64_t MachineMemoryBytes();

// The least limit of the control groups that `membership` (/proc/self/cgroup) names, and of the groups around them.
// memory.high counts as a limit. `mount` is /sys/fs/cgroup. UINT64_MAX if there is none.
uint64_t CgroupMemoryLimit(const std::string& membership, const std::string& mount);

}  // namespace henge
