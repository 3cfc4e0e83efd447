#include "tls/tls_copy.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tls/openssl_ptr.h"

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

// Members heed neither the common name nor wildcards. A member's name may look like an address.
bool Names(const std::string& pem, const std::string& member) {
  constexpr unsigned kExactly = X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;
  const X509Ptr certificate = NextCertificate(BioOver(pem));
  return X509_check_host(certificate.get(), member.data(), member.size(), kExactly, nullptr) == 1 ||
         X509_check_ip_asc(certificate.get(), member.c_str(), kExactly) == 1;
}

}  // namespace

absl::StatusOr<std::unique_ptr<TlsCopy>> TlsCopy::Open(TlsFiles source, std::string member) {
  std::unique_ptr<TlsCopy> copy(new TlsCopy(std::move(source), std::move(member)));
  HENGE_RETURN_IF_ERROR(copy->Refresh().status());
  if (copy->own_ >= 0) copy->copy_.certificate = copy->copy_.key = PathOf(copy->own_);
  if (copy->authorities_ >= 0) copy->copy_.authorities = PathOf(copy->authorities_);
  return copy;
}

TlsCopy::~TlsCopy() {
  for (const int file : {own_, authorities_}) {
    if (file >= 0) close(file);
  }
}

absl::StatusOr<bool> TlsCopy::Refresh() {
  HENGE_ASSIGN_OR_RETURN(TlsTexts now, ReadTlsFiles(source_));
  if (now == texts_) return false;
  if (!member_.empty() && !now.certificate.empty() && !Names(now.certificate, member_)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the certificate ", source_.certificate, " does not name ", member_,
        ", so the other members would refuse it: use one that does, as from `henge pki issue ", member_, "`"));
  }
  if (!now.certificate.empty()) HENGE_RETURN_IF_ERROR(Replace(absl::StrCat(now.certificate, "\n", now.key), &own_));
  if (!now.authorities.empty()) HENGE_RETURN_IF_ERROR(Replace(now.authorities, &authorities_));
  texts_ = std::move(now);
  return true;
}

}  // namespace henge
