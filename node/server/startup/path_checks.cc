#include "node/server/startup/path_checks.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "platform/os/file_descriptor.h"
#include "platform/os/path_advice.h"
#include "platform/os/ready_file.h"

namespace henge {
namespace {

using FilePath = std::filesystem::path;

// For the small files that each opening of a store writes.
constexpr uint64_t kOpeningBytes = uint64_t{1} << 20;
constexpr size_t kFilesShownMax = 8;

// 0, or why this process lacks the right.
int AccessError(const FilePath& path, int mode) {
  return faccessat(AT_FDCWD, path.c_str(), mode, AT_EACCESS) == 0 ? 0 : errno;
}

FilePath FolderOf(const FilePath& path) { return path.has_parent_path() ? path.parent_path() : FilePath("."); }

// 0 if files can be made in `folder`, which may have to be made first.
int FolderError(FilePath folder) {
  while (AccessError(folder, F_OK) == ENOENT && FolderOf(folder) != folder) folder = FolderOf(folder);
  return AccessError(folder / ".", R_OK | W_OK | X_OK);
}

// Those that a start as another user has left.
std::string TextOfForeignFiles(const FilePath& data_dir) {
  std::vector<std::string> files;
  std::string owner;
  for (const FilePath& directory : {data_dir, data_dir / "data", data_dir / "hints", data_dir / "hints" / "data"}) {
    std::error_code error;
    for (std::filesystem::directory_iterator file(directory, error), end; file != end; file.increment(error)) {
      const std::string of_file = ForeignOwnerOf(file->path());
      if (of_file.empty() || file->path().filename() == "lost+found" || (!owner.empty() && of_file != owner)) continue;
      owner = of_file;
      files.push_back(file->path().lexically_relative(data_dir));
    }
  }
  if (files.empty()) return "";
  std::ranges::sort(files);
  const size_t shown = std::min(files.size(), kFilesShownMax);
  return absl::StrCat("; files in it belong to ", owner, ", perhaps from a start as that user (",
                      absl::StrJoin(files.begin(), files.begin() + static_cast<std::ptrdiff_t>(shown), ", "),
                      shown < files.size() ? absl::StrCat(" and ", files.size() - shown, " more") : "", ")");
}

absl::Status DataDirError(const std::string& data_dir, const FilePath& path, int error) {
  if (error == 0 || error == ENOENT) return absl::OkStatus();
  if (error == ENOTDIR) {
    return absl::FailedPreconditionError(
        absl::StrCat("the data directory ", path.string(), " is a file, or lies below one: choose another one"));
  }
  if (error == EROFS) {
    return absl::PermissionDeniedError(absl::StrCat(
        "the data directory ", data_dir, " is read-only for henged: choose another one, mount it for writing, ",
        "or name it in the unit of henged (ReadWritePaths=)"));
  }
  return absl::PermissionDeniedError(
      absl::StrCat("can't write the data directory ", data_dir, " (", path.string(), ": ", std::strerror(error), ")",
                   TextOfForeignFiles(data_dir), ": give it to the user that henged runs as (",
                   ChownCommand(data_dir, /*recursive=*/true), "), or choose another one"));
}

// Adds the size of the store's log to `log_bytes`.
absl::Status CheckStoreFolder(const std::string& data_dir, const FilePath& store, uint64_t* log_bytes) {
  for (const FilePath& folder : {store, store / "data"}) {
    HENGE_RETURN_IF_ERROR(DataDirError(data_dir, folder, FolderError(folder)));
  }
  for (const FilePath& file : {store / "LOCK", store / "synced", store / "data" / "LOCK"}) {
    HENGE_RETURN_IF_ERROR(DataDirError(data_dir, file, AccessError(file, R_OK | W_OK)));
  }
  HENGE_RETURN_IF_ERROR(DataDirError(data_dir, store / "FORMAT", AccessError(store / "FORMAT", R_OK)));
  std::error_code error;
  for (std::filesystem::directory_iterator file(store / "data", error), end; file != end; file.increment(error)) {
    // A store writes these anew.
    const std::string name = file->path().filename();
    if (name.starts_with("LOG") || name.starts_with("OPTIONS")) continue;
    HENGE_RETURN_IF_ERROR(DataDirError(data_dir, file->path(), AccessError(file->path(), R_OK)));
    if (file->path().extension() != ".log") continue;
    std::error_code gone;
    const uint64_t bytes = file->file_size(gone);
    if (!gone) *log_bytes += bytes;
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckLogFile(const std::string& path) {
  if (path.empty()) return absl::OkStatus();
  std::error_code ignored;
  int error = std::filesystem::is_directory(path, ignored) ? EISDIR : AccessError(path, W_OK);
  if (error == ENOENT) error = FolderError(FolderOf(path));
  if (error == 0) return absl::OkStatus();
  return absl::PermissionDeniedError(
      absl::StrCat("can't open the log file '", path, "' for appending: ", std::strerror(error),
                   "; give a path that this user may write, or leave it empty to log to stderr", OwnerAdvice(path)));
}

absl::Status CheckReadyFile(const std::string& path) {
  if (path.empty()) return absl::OkStatus();
  HENGE_RETURN_IF_ERROR(ReadyFile(path).CheckKind());
  const int error = AccessError(FolderOf(path) / ".", W_OK | X_OK);
  if (error == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("can't write ready_file ", path, ": ", std::strerror(error),
                                                    ". Give a path in a directory that this user may write"));
}

absl::Status CheckDataDirRights(const std::string& path) {
  uint64_t unused = 0;
  HENGE_RETURN_IF_ERROR(CheckStoreFolder(path, path, &unused));
  return CheckStoreFolder(path, FilePath(path) / "hints", &unused);
}

absl::Status CheckDataDir(const std::string& path) {
  uint64_t log_bytes = 0;
  HENGE_RETURN_IF_ERROR(CheckStoreFolder(path, path, &log_bytes));
  HENGE_RETURN_IF_ERROR(CheckStoreFolder(path, FilePath(path) / "hints", &log_bytes));
  // A store that opens writes what its log holds into a table.
  std::error_code unknown;
  const uint64_t free_bytes = std::filesystem::space(path, unknown).available;
  if (unknown || free_bytes >= log_bytes + kOpeningBytes) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("a start may need ", (log_bytes + kOpeningBytes) >> 20, " MiB in ",
                                                   path, ", and would wait for them: only ", free_bytes >> 20,
                                                   " MiB are free. Free some space"));
}

bool IsDataDirInUse(const std::string& path) {
  const FileDescriptor file(open((FilePath(path) / "LOCK").c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return file.valid() && fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace henge
