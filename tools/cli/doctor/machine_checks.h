// Judges this machine as a place for a node: how many files a process may open, memory, disk and clock.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "platform/os/disk_probe.h"
#include "tools/cli/doctor/finding.h"

namespace henge::cli {

struct MachineFacts {
  std::string folder;  // for the data
  uint64_t files_max = 0;
  uint64_t memory_bytes = 0;  // that a process may use
  bool clock_synchronised = false;
  absl::StatusOr<DiskProbe> disk;
};

// Raises this process's own limit of open files to the hard one. Writes a few blocks in `folder`, and leaves nothing.
MachineFacts ReadMachine(const std::string& folder);
// Pure. The critical findings first.
std::vector<Finding> CheckMachine(const MachineFacts& facts);

}  // namespace henge::cli
