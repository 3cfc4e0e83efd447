#include "platform/os/disk_watchdog.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <condition_variable>
#include <cstdlib>
#include <map>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "platform/os/file_descriptor.h"
#include "platform/os/thread_name.h"

namespace henge {
namespace {

constexpr size_t kProbeBytes = 4096;

FileDescriptor OpenUnnamedFile(const std::string& directory) {
  FileDescriptor file(open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (file.valid() || errno != EOPNOTSUPP) return file;
  std::string path = directory + "/.probe-XXXXXX";
  file = FileDescriptor(mkostemp(path.data(), O_CLOEXEC));
  if (file.valid()) unlink(path.c_str());
  return file;
}

// The directories on one disk.
class BlockProbe {
 public:
  void Add(const std::string& directory, ino_t inode) { directories_.emplace_back(directory, inode); }

  absl::Status Run() {
    for (const auto& [directory, inode] : directories_) {
      struct stat now {};
      if (stat(directory.c_str(), &now) == 0 && now.st_ino == inode) continue;
      return absl::UnavailableError(absl::StrCat("the directory ", directory, " was deleted or replaced while this ",
                                                 "node ran: restart the node, so that it rebuilds its data"));
    }
    const std::string& directory = directories_.front().first;
    if (!file_.valid()) file_ = OpenUnnamedFile(directory);
    const std::array<char, kProbeBytes> block{};
    if (file_.valid() && pwrite(file_.get(), block.data(), block.size(), 0) >= 0 && fdatasync(file_.get()) == 0) {
      return absl::OkStatus();
    }
    // A lack of space or of descriptors has signals of its own.
    const int error = errno;
    if (error == ENOSPC || error == EDQUOT || error == EMFILE || error == ENFILE) return absl::OkStatus();
    return absl::UnavailableError(absl::StrCat("the disk of ", directory, " refuses writes (",
                                               std::generic_category().message(error), "): check the kernel's log"));
  }

 private:
  std::vector<std::pair<std::string, ino_t>> directories_;
  FileDescriptor file_;
};

}  // namespace

std::vector<WatchedDisk> DisksOf(const std::vector<std::string>& directories) {
  std::vector<WatchedDisk> disks;
  std::map<dev_t, std::shared_ptr<BlockProbe>> probes;
  for (const std::string& directory : directories) {
    struct stat found {};
    if (stat(directory.c_str(), &found) != 0) continue;
    std::shared_ptr<BlockProbe>& probe = probes[found.st_dev];
    if (probe == nullptr) {
      probe = std::make_shared<BlockProbe>();
      disks.push_back({directory, [probe] { return probe->Run(); }});
    }
    probe->Add(directory, found.st_ino);
  }
  return disks;
}

struct DiskWatchdog::Shared {
  using Clock = std::chrono::steady_clock;

  void Run(const std::vector<WatchedDisk>& disks) {
    NameThisThread("disk-watchdog");
    std::unique_lock lock(mutex);
    do {
      absl::Status outcome;
      for (const WatchedDisk& disk : disks) {
        directory = disk.directory;
        begun = Clock::now();
        lock.unlock();
        outcome.Update(disk.probe());
        lock.lock();
        begun.reset();
      }
      last = std::move(outcome);
    } while (!wake.wait_for(lock, options.pause, [this] { return ended; }));
  }

  DiskWatchdogOptions options;
  std::mutex mutex;
  std::condition_variable wake;
  // Protected by mutex:
  bool ended = false;
  std::string directory;                   // of the probe under way
  std::optional<Clock::time_point> begun;  // when it began
  absl::Status last;
};

DiskWatchdog::DiskWatchdog(std::vector<WatchedDisk> disks, DiskWatchdogOptions options)
    : shared_(std::make_shared<Shared>()) {
  shared_->options = options;
  std::thread([shared = shared_, disks = std::move(disks)] { shared->Run(disks); }).detach();
}

DiskWatchdog::~DiskWatchdog() {
  std::lock_guard lock(shared_->mutex);
  shared_->ended = true;
  shared_->wake.notify_one();
}

absl::Status DiskWatchdog::Check() const {
  std::lock_guard lock(shared_->mutex);
  const auto timeout = shared_->options.timeout;
  if (!shared_->begun.has_value() || Shared::Clock::now() - *shared_->begun < timeout) return shared_->last;
  return absl::UnavailableError(
      absl::StrCat("the disk of ", shared_->directory, " has not finished a write for more than ",
                   std::chrono::duration<double>(timeout).count(), " s: it is frozen, overloaded or broken"));
}

}  // namespace henge
