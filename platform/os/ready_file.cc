#include "platform/os/ready_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "platform/os/path_advice.h"

namespace henge {
namespace {

constexpr mode_t kReadyFileMode = 0644;

absl::Status ReadyFileError(const std::string& path, const std::string& what) {
  return absl::FailedPreconditionError(absl::StrCat("the ready_file ", path, " ", what));
}

}  // namespace

absl::Status ReadyFile::CheckKind() const {
  struct stat found {};
  if (path_.empty() || lstat(path_.c_str(), &found) != 0 || S_ISREG(found.st_mode)) return absl::OkStatus();
  return ReadyFileError(path_, "is not a regular file: name one that henged may replace");
}

absl::Status ReadyFile::RemoveStale() {
  if (path_.empty()) return absl::OkStatus();
  HENGE_RETURN_IF_ERROR(CheckKind());
  const FileDescriptor file(open(path_.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.valid() && errno == ENOENT) return absl::OkStatus();  // Write() reports a folder that isn't there
  if (file.valid() && flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
    return ReadyFileError(path_, "belongs to another henged that is running: stop that one, or name another file");
  }
  if (unlink(path_.c_str()) == 0 || errno == ENOENT) return absl::OkStatus();
  const std::string why = std::strerror(errno);
  return ReadyFileError(path_, absl::StrCat("is of an earlier start and can't be removed: ", why, OwnerAdvice(path_)));
}

absl::Status ReadyFile::Write(const std::string& text) {
  if (path_.empty()) return absl::OkStatus();
  const std::string partial = path_ + ".partial";
  FileDescriptor file(open(partial.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, kReadyFileMode));
  if (file.valid()) fchmod(file.get(), kReadyFileMode);  // despite the umask; some shares refuse it
  const bool written = file.valid() && flock(file.get(), LOCK_EX | LOCK_NB) == 0 &&
                       write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                       std::rename(partial.c_str(), path_.c_str()) == 0;
  if (!written)
    return absl::UnavailableError(absl::StrCat("can't write ready_file ", path_, ": ", std::strerror(errno)));
  file_ = std::move(file);
  return absl::OkStatus();
}

void ReadyFile::Remove() {
  if (!file_.valid()) return;
  struct stat mine {};
  struct stat there {};
  const bool same = fstat(file_.get(), &mine) == 0 && lstat(path_.c_str(), &there) == 0 &&
                    mine.st_ino == there.st_ino && mine.st_dev == there.st_dev;
  if (same) unlink(path_.c_str());
  file_ = FileDescriptor();
}

}  // namespace henge
