#include "platform/tls/tls_copy.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

constexpr mode_t kMemoryFileMode = 0600;

// Puts a new file with `text` in the place of `*file`, which keeps its number and so its path.
absl::Status Replace(const std::string& text, int* file) {
  const int next = memfd_create("henge-tls", MFD_CLOEXEC);
  const bool written = next >= 0 && fchmod(next, kMemoryFileMode) == 0 &&
                       write(next, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  if (written && *file < 0) {
    *file = next;
    return absl::OkStatus();
  }
  const bool replaced = written && dup3(next, *file, O_CLOEXEC) >= 0;
  const int error = errno;
  if (next >= 0) close(next);
  if (replaced) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("no memory file for certificates: ", std::strerror(error)));
}

std::string PathOf(int file) { return absl::StrCat("/proc/self/fd/", file); }

}  // namespace

absl::StatusOr<std::unique_ptr<TlsCopy>> TlsCopy::Of(const TlsTexts& texts) {
  std::unique_ptr<TlsCopy> copy(new TlsCopy());
  HENGE_RETURN_IF_ERROR(copy->Take(texts));
  if (copy->own_ >= 0) copy->copy_.certificate = copy->copy_.key = PathOf(copy->own_);
  if (copy->authorities_ >= 0) copy->copy_.authorities = PathOf(copy->authorities_);
  return copy;
}

TlsCopy::~TlsCopy() {
  for (const int file : {own_, authorities_}) {
    if (file >= 0) close(file);
  }
}

absl::Status TlsCopy::Take(const TlsTexts& texts) {
  if (!texts.certificate.empty()) {
    HENGE_RETURN_IF_ERROR(Replace(absl::StrCat(texts.certificate, "\n", texts.key), &own_));
  }
  if (!texts.authorities.empty()) HENGE_RETURN_IF_ERROR(Replace(texts.authorities, &authorities_));
  texts_ = texts;
  return absl::OkStatus();
}

}  // namespace henge
