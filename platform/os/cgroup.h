// The files with the limits of the control groups that a process is in.
#pragma once

#include <string>
#include <vector>

namespace henge {

// /proc/self/cgroup.
std::string ReadCgroupMembership();

// Where a limit may stand: a file of the group itself, of the groups around it and of the root. A container may see its
// own group there. Not all of them exist.
struct CgroupLimitFiles {
  std::vector<std::string> version1;
  std::vector<std::string> version2;
};
// `membership` is what /proc/self/cgroup contains, and `mount` is /sys/fs/cgroup. The file has another name in each
// version.
CgroupLimitFiles FindCgroupLimits(const std::string& membership, const std::string& mount,
                                  const std::string& controller, const std::string& file1, const std::string& file2);

}  // namespace henge
