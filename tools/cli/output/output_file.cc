#include "tools/cli/output/output_file.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "platform/os/file_descriptor.h"

namespace henge::cli {
namespace {

constexpr size_t kBufferBytes = size_t{256} << 10;

std::string PartialOf(const std::string& path) { return path + ".partial"; }

// With the folders that are there. Empty if one of them can't be read.
std::string FutureRealPath(const std::string& path) {
  const absl::StatusOr<OutputPlace> place = FindOutputPlace(path);
  if (!place.ok()) return "";
  std::error_code unused;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(place->path, unused), unused).string();
}

bool IsMountPoint(const std::string& path) {
  struct statx there {};
  return statx(AT_FDCWD, path.c_str(), 0, 0, &there) == 0 && (there.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

// -1 and errno if that fails.
int OpenToWriteThrough(const OutputPlace& place) {
  if (place.kind == OutputPlace::Kind::kStream) {
    struct stat there {};
    const bool regular = stat(place.path.c_str(), &there) == 0 && S_ISREG(there.st_mode);
    return open(place.path.c_str(), O_WRONLY | O_CLOEXEC | O_NOCTTY | (regular ? O_APPEND : 0));
  }
  // No inherited descriptor has this flag. The number is one that the caller left closed, and a library has taken.
  if ((fcntl(place.descriptor, F_GETFD) & FD_CLOEXEC) != 0) {
    errno = EBADF;
    return -1;
  }
  // A copy shares the position and the append mode. A new open() would not.
  return fcntl(place.descriptor, F_DUPFD_CLOEXEC, 0);
}

// False and errno if that fails.
bool WriteAll(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(fd, bytes.data(), bytes.size());
    if (written >= 0) {
      bytes.remove_prefix(static_cast<size_t>(written));
    } else if (errno == EAGAIN) {  // the caller's descriptor doesn't block
      pollfd room{.fd = fd, .events = POLLOUT};
      poll(&room, 1, /*timeout=*/-1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

// False and errno if that fails.
bool CopyAll(int from, int to) {
  std::string bytes(kBufferBytes, '\0');
  for (off_t at = 0;;) {
    const ssize_t got = pread(from, bytes.data(), bytes.size(), at);
    if (got <= 0) return got == 0 && fsync(to) == 0;
    if (!WriteAll(to, {bytes.data(), static_cast<size_t>(got)})) return false;
    at += got;
  }
}

// So that the names in the folder of `path` survive a power failure.
absl::Status SyncFolderOf(const std::string& path) {
  const std::string parent = std::filesystem::path(path).parent_path().string();
  const std::string folder = parent.empty() ? "." : parent;
  const int fd = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool synced = fd >= 0 && (fsync(fd) == 0 || errno == EINVAL);  // which some shares say
  absl::Status status = synced ? absl::OkStatus() : FileError("sync the directory", folder);
  if (fd >= 0) close(fd);
  return status;
}

}  // namespace

absl::StatusOr<OutputFile> OutputFile::Open(const std::string& path, uint64_t keep) {
  HENGE_ASSIGN_OR_RETURN(const OutputPlace place, FindOutputPlace(path));
  const bool is_file = place.kind == OutputPlace::Kind::kFile;
  const std::string directory = std::filesystem::path(place.path).parent_path() / ".";
  const bool in_place = is_file && keep == 0 && IsMountPoint(place.path) && access(directory.c_str(), W_OK) != 0;
  if (is_file && !in_place) return OpenPartial(place.path, keep);
  const int fd = in_place ? open(place.path.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC) : OpenToWriteThrough(place);
  if (fd < 0) return FileError("write", path);
  return OutputFile(path, fd, /*direct=*/true, 0);
}

absl::StatusOr<OutputFile> OutputFile::OpenPartial(const std::string& path, uint64_t keep) {
  const std::string partial = PartialOf(path);
  struct stat there {};
  const bool existed = lstat(partial.c_str(), &there) == 0;
  if (existed && !S_ISREG(there.st_mode)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the bytes go to ", partial, " first, which is not a regular file: remove it, or name another file"));
  }
  const int fd = open(partial.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC | (keep == 0 ? O_CREAT : 0), S_IRUSR | S_IWUSR);
  if (fd < 0 && keep == 0) return FileError("write", partial);
  if (fd < 0) {
    return absl::FailedPreconditionError(
        absl::StrCat(FileError("go on with", partial).message(), "; remove the resume file to start again"));
  }
  OutputFile file(path, fd, /*direct=*/false, keep);
  if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {  // some shares have no locks
    return absl::FailedPreconditionError(
        absl::StrCat("another process writes ", partial, ": wait for its end, or name another file"));
  }
  if (fstat(fd, &there) != 0) return FileError("read", partial);
  // If that process ended between open() and flock(), this is its finished file, which has another name by now.
  struct stat named {};
  if (stat(partial.c_str(), &named) != 0 || named.st_ino != there.st_ino) {
    return absl::FailedPreconditionError(absl::StrCat("another process has just written ", path, ": try again"));
  }
  if (static_cast<uint64_t>(there.st_size) < keep) {
    return absl::FailedPreconditionError(absl::StrCat(partial, " has lost its end: it has ", there.st_size,
                                                      " bytes, and ", keep,
                                                      " were written; remove the resume file to start again"));
  }
  const auto end = static_cast<off_t>(keep);
  // An earlier program may have left the file readable for others. Shares refuse to change that, and so does a file
  // that another user has put there.
  file.private_ = (there.st_mode & (S_IRWXG | S_IRWXO)) == 0 || fchmod(fd, S_IRUSR | S_IWUSR) == 0;
  if (!file.private_ && existed && keep == 0 && there.st_uid != geteuid()) {
    return absl::FailedPreconditionError(
        absl::StrCat(partial, " belongs to another user: remove it, or name another file"));
  }
  if (ftruncate(fd, end) != 0 || lseek(fd, end, SEEK_SET) != end) return FileError("write", partial);
  return file;
}

OutputFile::OutputFile(OutputFile&& other) noexcept
    : path_(std::move(other.path_)),
      fd_(std::exchange(other.fd_, -1)),
      direct_(other.direct_),
      private_(other.private_),
      bytes_(other.bytes_),
      buffer_(std::move(other.buffer_)),
      status_(std::move(other.status_)) {}

OutputFile::~OutputFile() {
  if (fd_ >= 0) close(fd_);
}

void OutputFile::Append(std::string_view bytes) {
  buffer_ += bytes;
  bytes_ += bytes.size();
  if (buffer_.size() >= kBufferBytes) Flush();
}

void OutputFile::Flush() {
  if (status_.ok() && !WriteAll(fd_, buffer_)) status_ = FileError("write", path_);
  buffer_.clear();
}

absl::Status OutputFile::Sync() {
  Flush();
  // EINVAL: a pipe or a device has nothing to sync.
  if (status_.ok() && fsync(fd_) != 0 && !(direct_ && errno == EINVAL)) status_ = FileError("sync", path_);
  return status_;
}

absl::Status OutputFile::Publish() {
  HENGE_RETURN_IF_ERROR(Sync());
  if (direct_) return absl::OkStatus();
  if (std::rename(PartialOf(path_).c_str(), path_.c_str()) == 0) return SyncFolderOf(path_);
  return errno == EBUSY ? CopyIntoPlace() : FileError("replace", path_);
}

absl::Status OutputFile::CopyIntoPlace() {
  const FileDescriptor place(open(path_.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC));
  if (!place.valid()) return FileError("write", path_);
  direct_ = true;  // the older file is gone, so PATH.partial must stay if the copy fails
  if (!CopyAll(fd_, place.get())) {
    const absl::Status why = FileError("write", path_);
    return absl::FailedPreconditionError(absl::StrCat(why.message(), "; all bytes are in ", PartialOf(path_)));
  }
  unlink(PartialOf(path_).c_str());
  return absl::OkStatus();
}

void OutputFile::Discard() {
  if (!direct_) unlink(PartialOf(path_).c_str());
}

absl::Status WriteWholeFile(const std::string& path, std::string_view text) {
  HENGE_ASSIGN_OR_RETURN(OutputFile file, OutputFile::Open(path));
  file.Append(text);
  absl::Status published = file.Publish();
  if (!published.ok()) file.Discard();
  return published;
}

absl::Status RemoveFile(const std::string& path) {
  HENGE_ASSIGN_OR_RETURN(const OutputPlace place, FindOutputPlace(path));
  if (place.kind != OutputPlace::Kind::kFile || unlink(place.path.c_str()) == 0 || errno == ENOENT) {
    return absl::OkStatus();
  }
  const bool emptied = (errno == EBUSY || IsMountPoint(place.path)) && truncate(place.path.c_str(), 0) == 0;
  return emptied ? absl::OkStatus() : FileError("remove", path);
}

bool WouldDestroy(const std::string& path, const std::string& other) {
  const std::string written = FutureRealPath(path), kept = FutureRealPath(other);
  return !written.empty() && (written == kept || PartialOf(written) == kept);
}

}  // namespace henge::cli
