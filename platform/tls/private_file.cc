#include "platform/tls/private_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "platform/tls/secret_text.h"

namespace henge {
namespace {

// A right that others may not have on a file, and the command that takes it from them.
struct Forbidden {
  mode_t mode;
  const char* what;
  const char* command;
};
constexpr Forbidden kSecret = {S_IROTH | S_IWOTH | S_IWGRP, "read or change", "chmod 600"};
// A user who can change a list of authorities or rights can let himself in.
constexpr Forbidden kPublic = {S_IWOTH, "change", "chmod o-w"};

absl::Status Unreadable(const std::string& path, const std::string& why) {
  return absl::FailedPreconditionError(absl::StrCat("can't read ", path, ": ", why));
}

absl::StatusOr<std::string> ReadAll(int file, const std::string& path, size_t bytes_max) {
  std::string text;
  char part[4096];
  while (true) {
    const ssize_t got = read(file, part, sizeof(part));
    if (got == 0) return text;
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return Unreadable(path, std::strerror(errno));
    text.append(part, static_cast<size_t>(got));
    if (text.size() > bytes_max) return Unreadable(path, absl::StrCat("it has more than ", bytes_max, " bytes"));
  }
}

absl::StatusOr<std::string> Read(const std::string& path, size_t bytes_max, const Forbidden& forbidden) {
  // Errors quote the path, and may end up in a log.
  if (HasPem(path)) {
    return absl::InvalidArgumentError(
        "the text of a certificate or a key is given where its file belongs: write it into a file, and name that");
  }
  if (HasToken(path)) {
    return absl::InvalidArgumentError(
        "a token is given where its file belongs: write it into a file that only its owner can read, and name that");
  }
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0 && errno == EACCES) {
    return Unreadable(
        path, absl::StrCat(std::strerror(EACCES), ". Give it to the user of this program (chown ", geteuid(), ")"));
  }
  if (file < 0) return Unreadable(path, std::strerror(errno));
  struct stat about {};
  absl::StatusOr<std::string> text;
  if (fstat(file, &about) == 0 && (about.st_mode & forbidden.mode) != 0) {
    text = absl::FailedPreconditionError(
        absl::StrCat("other users can ", forbidden.what, " ", path, ": run ", forbidden.command, " on it"));
  } else {
    text = ReadAll(file, path, bytes_max);
  }
  close(file);
  return text;
}

}  // namespace

absl::StatusOr<std::string> ReadFile(const std::string& path, size_t bytes_max) {
  return Read(path, bytes_max, kPublic);
}

absl::StatusOr<std::string> ReadPrivateFile(const std::string& path, size_t bytes_max) {
  return Read(path, bytes_max, kSecret);
}

}  // namespace henge
