#include "platform/os/process_usage.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>

namespace henge {
namespace {

// From the start in clock ticks since the boot, field 22 of proc(5)'s stat, and the time of the boot.
double ReadStartTime() {
  std::ifstream stat("/proc/self/stat");
  std::string text((std::istreambuf_iterator<char>(stat)), {});
  const size_t name_end = text.rfind(')');  // the program's name may hold spaces
  if (name_end == std::string::npos) return 0;
  std::istringstream fields(text.substr(name_end + 1));
  std::string skipped;
  for (int field = 3; field < 22; ++field) fields >> skipped;
  double ticks = 0;
  fields >> ticks;
  std::ifstream system("/proc/stat");
  double boot = 0;
  while (system >> skipped) {
    if (skipped == "btime" && system >> boot) break;
  }
  return boot == 0 ? 0 : boot + ticks / static_cast<double>(sysconf(_SC_CLK_TCK));
}

}  // namespace

ProcessUsage ReadProcessUsage() {
  ProcessUsage usage;
  uint64_t total_pages = 0;
  uint64_t resident_pages = 0;
  std::ifstream statm("/proc/self/statm");
  if (statm >> total_pages >> resident_pages) {
    const auto page_bytes = static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
    usage.resident_bytes = resident_pages * page_bytes;
    usage.virtual_bytes = total_pages * page_bytes;
    usage.machine_bytes = static_cast<uint64_t>(std::max(sysconf(_SC_PHYS_PAGES), 0L)) * page_bytes;
  }
  rusage times{};
  if (getrusage(RUSAGE_SELF, &times) == 0) {
    auto seconds = [](const timeval& t) {
      return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) * 1e-6;
    };
    usage.cpu_seconds = seconds(times.ru_utime) + seconds(times.ru_stime);
    usage.peak_resident_bytes = std::max(static_cast<uint64_t>(times.ru_maxrss) << 10, usage.resident_bytes);
  }
  usage.start_time_seconds = ReadStartTime();
  return usage;
}

}  // namespace henge
