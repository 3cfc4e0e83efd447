// The faults of one node's machine. The harness writes them into a file, which libhenge-faults.so maps in the node.
#pragma once

#include <cstdint>

namespace henge::chaos {

// Names the environment variable that holds the path of the file with the faults. The name begins with an underscore,
// because henged treats every variable that begins with HENGE_ as a setting.
inline constexpr char kFaultsVariable[] = "_HENGE_FAULTS";

struct MachineFaults {
  int32_t clock_offset_seconds = 0;
  int32_t disk_is_full = 0;
};

}  // namespace henge::chaos
