// How much room the disk of a folder has, and how fast it makes writes durable.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace henge {

struct DiskProbe {
  uint64_t bytes = 0;       // size of the disk
  uint64_t free_bytes = 0;  // that this user may fill
  // The median time of a few small writes, each with its sync. 0: not measured, or the file system has no unnamed
  // files.
  std::chrono::microseconds sync_time{0};
};

// With `time_syncs` it writes to an unnamed file in `folder`, which leaves nothing behind. Blocks as long as the disk.
// FAILED_PRECONDITION with the reason if the folder can't be used.
absl::StatusOr<DiskProbe> ProbeDisk(const std::string& folder, bool time_syncs);

}  // namespace henge
