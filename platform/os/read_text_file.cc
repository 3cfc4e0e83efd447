#include "platform/os/read_text_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "platform/os/file_descriptor.h"

namespace henge {
namespace {

absl::Status Unreadable(const std::string& path, const std::string& why) {
  return absl::InvalidArgumentError(absl::StrCat("can't read the file \"", path, "\": ", why));
}

}  // namespace

absl::StatusOr<std::string> ReadTextFile(const std::string& path, size_t bytes_max) {
  // Before it is opened: opening a device may have effects.
  struct stat found {};
  if (stat(path.c_str(), &found) != 0) return Unreadable(path, std::strerror(errno));
  if (S_ISDIR(found.st_mode)) return Unreadable(path, "it is a directory");
  if (!S_ISREG(found.st_mode) && !S_ISFIFO(found.st_mode)) return Unreadable(path, "it is neither a file nor a pipe");
  const FileDescriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid()) return Unreadable(path, std::strerror(errno));
  std::string text;
  char part[4096];
  while (true) {
    const ssize_t got = read(file.get(), part, sizeof(part));
    if (got == 0) return text;
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return Unreadable(path, std::strerror(errno));
    text.append(part, static_cast<size_t>(got));
    if (text.size() > bytes_max) return Unreadable(path, absl::StrCat("it has more than ", bytes_max, " bytes"));
  }
}

}  // namespace henge
