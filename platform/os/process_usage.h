// The resources of its machine that this process uses.
#pragma once

#include <cstdint>

namespace henge {

// 0 wherever the system doesn't say.
struct ProcessUsage {
  uint64_t resident_bytes = 0;
  double cpu_seconds = 0;
  double start_time_seconds = 0;  // since the epoch
  uint64_t virtual_bytes = 0;     // of addresses
  uint64_t peak_resident_bytes = 0;
  uint64_t machine_bytes = 0;  // all of its memory
};

ProcessUsage ReadProcessUsage();

}  // namespace henge
