// Finds a disk that hangs or has failed, also while nobody else uses it.
//
// A thread of its own writes and syncs one block in each directory every few seconds. Thread-safe; owned by the
// process's set-up code. The thread may hang with the disk, so the destructor doesn't wait for it.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace henge {

struct DiskWatchdogOptions {
  std::chrono::milliseconds pause = std::chrono::seconds(2);    // between two probes
  std::chrono::milliseconds timeout = std::chrono::seconds(5);  // of one probe
};

// Tries a disk once, and blocks as long as the disk does.
struct WatchedDisk {
  std::string directory;
  std::function<absl::Status()> probe;
};

// One entry for each disk that holds one of the directories. Its probe writes to a file without a name, and notices
// when a directory is deleted. A disk that is merely full passes.
std::vector<WatchedDisk> DisksOf(const std::vector<std::string>& directories);

class DiskWatchdog {
 public:
  explicit DiskWatchdog(std::vector<WatchedDisk> disks, DiskWatchdogOptions options = {});
  ~DiskWatchdog();
  DiskWatchdog(const DiskWatchdog&) = delete;
  DiskWatchdog& operator=(const DiskWatchdog&) = delete;

  // UNAVAILABLE, naming the directory, while a probe is overdue or the last one has failed. Never blocks.
  absl::Status Check() const;

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace henge
