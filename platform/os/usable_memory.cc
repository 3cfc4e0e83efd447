#include "platform/os/usable_memory.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <limits>

#include "platform/os/cgroup.h"

namespace henge {
namespace {

constexpr uint64_t kNoLimit = std::numeric_limits<uint64_t>::max();

// `file` contains a number, or "max", or does not exist.
uint64_t ReadLimit(const std::string& file) {
  uint64_t limit = 0;
  return std::ifstream(file) >> limit ? limit : kNoLimit;
}

}  // namespace

uint64_t CgroupMemoryLimit(const std::string& membership, const std::string& mount) {
  const CgroupLimitFiles files = FindCgroupLimits(membership, mount, "memory", "memory.limit_in_bytes", "memory.max");
  uint64_t least = kNoLimit;
  for (const std::string& file : files.version1) least = std::min(least, ReadLimit(file));
  for (const std::string& file : files.version2) least = std::min(least, ReadLimit(file));
  // Above memory.high the kernel doesn't end a process, but slows it down until it hardly serves.
  const CgroupLimitFiles high = FindCgroupLimits(membership, mount, "memory", "", "memory.high");
  for (const std::string& file : high.version2) least = std::min(least, ReadLimit(file));
  return least;
}

uint64_t MachineMemoryBytes() {
  return static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
}

uint64_t UsableMemoryBytes() {
  return std::min(MachineMemoryBytes(), CgroupMemoryLimit(ReadCgroupMembership(), "/sys/fs/cgroup"));
}

}  // namespace henge
