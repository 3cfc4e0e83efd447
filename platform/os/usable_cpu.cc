#include "platform/os/usable_cpu.h"

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <limits>
#include <thread>

#include "platform/os/cgroup.h"

namespace henge {
namespace {

constexpr double kNoQuota = std::numeric_limits<double>::infinity();
constexpr char kQuotaFile[] = "cpu.cfs_quota_us";
constexpr char kPeriodFile[] = "cpu.cfs_period_us";

// Both in microseconds. Without a quota the text is "max" in version 2, and -1 in version 1.
double CoresOf(std::istream& quota_text, std::istream& period_text) {
  double quota = 0, period = 0;
  return quota_text >> quota && period_text >> period && quota > 0 && period > 0 ? quota / period : kNoQuota;
}

}  // namespace

double CgroupCpuLimit(const std::string& membership, const std::string& mount) {
  const CgroupLimitFiles files = FindCgroupLimits(membership, mount, "cpu", kQuotaFile, "cpu.max");
  double least = kNoQuota;
  for (const std::string& file : files.version2) {
    std::ifstream both(file);
    least = std::min(least, CoresOf(both, both));
  }
  for (const std::string& file : files.version1) {
    std::ifstream quota(file), period(file.substr(0, file.rfind('/') + 1) + kPeriodFile);
    least = std::min(least, CoresOf(quota, period));
  }
  return least;
}

double UsableCores() {
  cpu_set_t allowed;
  CPU_ZERO(&allowed);
  const bool known = sched_getaffinity(0, sizeof(allowed), &allowed) == 0;
  const int cores = known ? CPU_COUNT(&allowed) : static_cast<int>(std::thread::hardware_concurrency());
  return std::min<double>(std::max(cores, 1), CgroupCpuLimit(ReadCgroupMembership(), "/sys/fs/cgroup"));
}

}  // namespace henge
