#include "platform/os/disk_probe.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "platform/os/file_descriptor.h"

namespace henge {
namespace {

using std::chrono::microseconds;
using std::chrono::steady_clock;

constexpr size_t kWrites = 5;
constexpr size_t kWriteBytes = 4096;

absl::Status FolderFailure(const std::string& folder) {
  return absl::FailedPreconditionError(absl::StrCat("can't write to the directory ", folder, ": ", std::strerror(errno),
                                                    "; create it, or name another"));
}

}  // namespace

absl::StatusOr<DiskProbe> ProbeDisk(const std::string& folder, bool time_syncs) {
  struct statvfs disk {};
  if (statvfs(folder.c_str(), &disk) != 0) return FolderFailure(folder);
  DiskProbe probe{.bytes = disk.f_blocks * disk.f_frsize, .free_bytes = disk.f_bavail * disk.f_frsize};
  if (!time_syncs) return probe;
  const FileDescriptor file(open(folder.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!file.valid() && errno == EOPNOTSUPP) return probe;
  if (!file.valid()) return FolderFailure(folder);
  const std::array<char, kWriteBytes> block{};
  std::array<microseconds, kWrites> times;
  for (microseconds& time : times) {
    const auto begun = steady_clock::now();
    if (write(file.get(), block.data(), block.size()) != static_cast<ssize_t>(block.size()) ||
        fdatasync(file.get()) != 0) {
      return FolderFailure(folder);
    }
    time = std::chrono::ceil<microseconds>(steady_clock::now() - begun);
  }
  std::sort(times.begin(), times.end());
  probe.sync_time = times[kWrites / 2];
  return probe;
}

}  // namespace henge
