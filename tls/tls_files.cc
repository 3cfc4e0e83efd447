#include "tls/tls_files.h"

#include <openssl/pem.h>

#include <algorithm>
#include <ctime>
#include <limits>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tls/openssl_ptr.h"
#include "tls/private_file.h"

namespace henge {
namespace {

constexpr size_t kFileBytesMax = size_t{1} << 20;

absl::Status NoCertificate(const std::string& path) {
  return absl::FailedPreconditionError(absl::StrCat(path, " holds no PEM certificate: ", OpensslError()));
}

// Reads to the end, because a file that is still being copied may lack an authority.
absl::Status CheckBundle(const std::string& text, const std::string& path) {
  const BioPtr bio = BioOver(text);
  if (NextCertificate(bio) == nullptr) return NoCertificate(path);
  while (NextCertificate(bio) != nullptr) continue;
  const bool ended = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string why = OpensslError();
  if (ended) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(path, " is cut off or damaged: ", why));
}

// In either form of PEM. OpenSSL would ask for the passphrase on the terminal, at each look at the file.
bool HasPassphrase(const std::string& key) {
  return absl::StrContains(key, "-----BEGIN ENCRYPTED") || absl::StrContains(key, "Proc-Type: 4,ENCRYPTED");
}

absl::Status CheckKey(X509* certificate, const TlsTexts& texts, const TlsFiles& files) {
  if (HasPassphrase(texts.key)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the key ", files.key, " has a passphrase, which nobody can enter here: `openssl pkey -in ",
                     files.key, " -out NEW` writes it without one"));
  }
  const KeyPtr key(PEM_read_bio_PrivateKey(BioOver(texts.key).get(), nullptr, nullptr, nullptr));
  if (key == nullptr) {
    return absl::FailedPreconditionError(absl::StrCat(files.key, " holds no PEM key: ", OpensslError()));
  }
  if (X509_check_private_key(certificate, key.get()) == 1) return absl::OkStatus();
  ERR_clear_error();
  return absl::FailedPreconditionError(
      absl::StrCat("the key ", files.key, " does not belong to the certificate ", files.certificate));
}

absl::Status ReadOwn(const TlsFiles& files, TlsTexts* texts) {
  HENGE_ASSIGN_OR_RETURN(texts->certificate, ReadFile(files.certificate, kFileBytesMax));
  const X509Ptr certificate = NextCertificate(BioOver(texts->certificate));
  if (certificate == nullptr) return NoCertificate(files.certificate);
  if (X509_cmp_current_time(X509_get0_notAfter(certificate.get())) < 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("the certificate ", files.certificate, " has expired: issue a new one"));
  }
  if (X509_cmp_current_time(X509_get0_notBefore(certificate.get())) > 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("the certificate ", files.certificate, " is not valid yet: check this machine's clock, or wait"));
  }
  HENGE_ASSIGN_OR_RETURN(texts->key, ReadPrivateFile(files.key, kFileBytesMax));
  return CheckKey(certificate.get(), *texts, files);
}

// When the last of the first `certificates_max` in a file expires.
absl::StatusOr<int64_t> LastExpiry(const std::string& path, int certificates_max) {
  HENGE_ASSIGN_OR_RETURN(const std::string text, ReadFile(path, kFileBytesMax));
  const BioPtr bio = BioOver(text);
  std::optional<int64_t> last;
  for (int i = 0; i < certificates_max; ++i) {
    const X509Ptr certificate = NextCertificate(bio);
    if (certificate == nullptr) break;
    std::tm utc{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate.get()), &utc) != 1) {
      return absl::FailedPreconditionError(absl::StrCat(path, " has no readable expiry: ", OpensslError()));
    }
    last = std::max(last.value_or(0), int64_t{timegm(&utc)});
  }
  if (!last.has_value()) return NoCertificate(path);
  ERR_clear_error();  // the end of the file counts as one
  return *last;
}

}  // namespace

absl::StatusOr<TlsTexts> ReadTlsFiles(const TlsFiles& files) {
  if (files.certificate.empty() != files.key.empty()) {
    return absl::InvalidArgumentError("a certificate and its key are given together, or neither");
  }
  TlsTexts texts;
  if (!files.authorities.empty()) {
    HENGE_ASSIGN_OR_RETURN(texts.authorities, ReadFile(files.authorities, kFileBytesMax));
    HENGE_RETURN_IF_ERROR(CheckBundle(texts.authorities, files.authorities));
  }
  if (!files.certificate.empty()) HENGE_RETURN_IF_ERROR(ReadOwn(files, &texts));
  return texts;
}

absl::Status CheckTlsFiles(const TlsFiles& files) { return ReadTlsFiles(files).status(); }

absl::StatusOr<int64_t> ExpiryOf(const TlsFiles& files) {
  HENGE_ASSIGN_OR_RETURN(const int64_t own, LastExpiry(files.certificate, /*certificates_max=*/1));
  if (files.authorities.empty()) return own;
  HENGE_ASSIGN_OR_RETURN(const int64_t authorities, LastExpiry(files.authorities, std::numeric_limits<int>::max()));
  return std::min(own, authorities);
}

}  // namespace henge
