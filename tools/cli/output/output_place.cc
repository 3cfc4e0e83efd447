#include "tools/cli/output/output_place.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge::cli {
namespace {

constexpr int kLinksMax = 40;  // as the system follows them

bool IsInProc(const std::filesystem::path& directory) {
  struct statfs system {};
  return statfs(directory.c_str(), &system) == 0 && system.f_type == PROC_SUPER_MAGIC;
}

// A link in /proc only describes an open file. Its text may name another file, or none.
OutputPlace PlaceInProc(const std::filesystem::path& path, const std::filesystem::path& directory) {
  std::error_code unused;
  const bool own = std::filesystem::equivalent(directory, "/proc/self/fd", unused) ||
                   std::filesystem::equivalent(directory, "/proc/thread-self/fd", unused);
  int descriptor = -1;
  if (!own || !absl::SimpleAtoi(path.filename().string(), &descriptor)) return {OutputPlace::Kind::kStream, path};
  return {OutputPlace::Kind::kDescriptor, path, descriptor};
}

}  // namespace

absl::Status FileError(std::string_view what, const std::string& path) {
  return absl::FailedPreconditionError(absl::StrCat("can't ", AbslText(what), " ", path, ": ", std::strerror(errno)));
}

absl::StatusOr<OutputPlace> FindOutputPlace(const std::string& path) {
  std::filesystem::path at = path;
  for (int links = 0; links <= kLinksMax; ++links) {
    const std::filesystem::path directory = at.has_parent_path() ? at.parent_path() : ".";
    if (IsInProc(directory)) return PlaceInProc(at, directory);
    struct stat there {};
    if (lstat(at.c_str(), &there) != 0) {
      if (errno != ENOENT) return FileError("write", path);
      return OutputPlace{OutputPlace::Kind::kFile, at};
    }
    if (S_ISREG(there.st_mode)) return OutputPlace{OutputPlace::Kind::kFile, at};
    if (!S_ISLNK(there.st_mode)) return OutputPlace{OutputPlace::Kind::kStream, at};
    std::error_code changed;  // since lstat(): the next turn looks again
    const std::filesystem::path target = std::filesystem::read_symlink(at, changed);
    if (!changed) at = at.parent_path() / target;
  }
  errno = ELOOP;
  return FileError("write", path);
}

bool IsWrittenThrough(const std::string& path) {
  const absl::StatusOr<OutputPlace> place = FindOutputPlace(path);
  return place.ok() && place->kind != OutputPlace::Kind::kFile;
}

bool IsStandardOutput(const std::string& path) {
  const absl::StatusOr<OutputPlace> place = FindOutputPlace(path);
  return place.ok() && place->descriptor == STDOUT_FILENO;
}

}  // namespace henge::cli
