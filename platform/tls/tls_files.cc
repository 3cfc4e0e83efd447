#include "platform/tls/tls_files.h"

#include <openssl/pem.h>

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "platform/tls/authorities.h"
#include "platform/tls/openssl_ptr.h"
#include "platform/tls/private_file.h"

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
  return absl::FailedPreconditionError(absl::StrCat(path, " is truncated or damaged: ", why));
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

absl::Status CheckOwn(const TlsTexts& texts, const TlsFiles& files) {
  const X509Ptr certificate = NextCertificate(BioOver(texts.certificate));
  if (certificate == nullptr) return NoCertificate(files.certificate);
  if (X509_cmp_current_time(X509_get0_notAfter(certificate.get())) < 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("the certificate ", files.certificate, " has expired: issue a new one"));
  }
  if (X509_cmp_current_time(X509_get0_notBefore(certificate.get())) > 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("the certificate ", files.certificate, " is not valid yet: check this machine's clock, or wait"));
  }
  return CheckKey(certificate.get(), texts, files);
}

// When the last of the certificates in `bundle` expires.
int64_t LastExpiry(const std::string& bundle) {
  const BioPtr bio = BioOver(bundle);
  int64_t last = 0;
  for (X509Ptr next = NextCertificate(bio); next != nullptr; next = NextCertificate(bio)) {
    last = std::max(last, NotAfter(next.get()));
  }
  ERR_clear_error();  // the end of the file counts as one
  return last;
}

// When the intermediate expires that has signed the first certificate of `chain`; none if `chain` doesn't have it.
// Those above it don't count: the other side may know another path from there.
std::optional<int64_t> IssuerExpiry(const std::string& chain) {
  const BioPtr bio = BioOver(chain);
  const X509Ptr own = NextCertificate(bio);
  std::optional<int64_t> last;
  for (X509Ptr next = NextCertificate(bio); next != nullptr; next = NextCertificate(bio)) {
    if (X509_check_issued(next.get(), own.get()) == X509_V_OK) last = std::max(last.value_or(0), NotAfter(next.get()));
  }
  ERR_clear_error();
  return last;
}

// By the clock that handshakes use.
bool HasPassed(int64_t unix_s) {
  const std::unique_ptr<ASN1_TIME, OpensslDelete<ASN1_TIME_free>> then(ASN1_TIME_set(nullptr, unix_s));
  return then != nullptr && X509_cmp_current_time(then.get()) < 0;
}

absl::Status CheckUsage(X509* certificate, const std::string& path, int purpose, const char* usage) {
  if (X509_check_purpose(certificate, purpose, 0) == 1) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("the certificate ", path, " may not be used for ", usage,
                                                    ": use one for a node, as from `henge pki issue NAME`"));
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
  if (!files.certificate.empty()) {
    HENGE_ASSIGN_OR_RETURN(texts.certificate, ReadFile(files.certificate, kFileBytesMax));
    HENGE_ASSIGN_OR_RETURN(texts.key, ReadPrivateFile(files.key, kFileBytesMax));
    HENGE_RETURN_IF_ERROR(CheckOwn(texts, files));
  }
  return texts;
}

absl::Status CheckTlsTexts(const TlsTexts& texts, const TlsFiles& names) {
  HENGE_RETURN_IF_ERROR(CheckBundle(texts.authorities, names.authorities));
  return texts.certificate.empty() && texts.key.empty() ? absl::OkStatus() : CheckOwn(texts, names);
}

absl::Status CheckTlsFiles(const TlsFiles& files) { return ReadTlsFiles(files).status(); }

absl::Status CheckServerTexts(const TlsTexts& texts, const TlsFiles& files) {
  const X509Ptr certificate = NextCertificate(BioOver(texts.certificate));
  if (certificate == nullptr) {
    ERR_clear_error();
    return absl::InvalidArgumentError("a node that encrypts needs a certificate and a key of its own");
  }
  HENGE_RETURN_IF_ERROR(CheckBundle(texts.certificate, files.certificate));
  HENGE_RETURN_IF_ERROR(CheckUsage(certificate.get(), files.certificate, X509_PURPOSE_SSL_SERVER, "a server"));
  if (const std::optional<int64_t> issuer = IssuerExpiry(texts.certificate); issuer.has_value() && HasPassed(*issuer)) {
    return absl::FailedPreconditionError(absl::StrCat("the intermediate authority in ", files.certificate,
                                                      " has expired: issue a new certificate by a valid one"));
  }
  if (texts.authorities.empty() || !HasPassed(LastExpiry(texts.authorities))) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("all authorities in ", files.authorities, " have expired: add a valid one"));
}

absl::Status CheckMemberTexts(const TlsTexts& texts, const TlsFiles& files) {
  HENGE_RETURN_IF_ERROR(CheckServerTexts(texts, files));
  const X509Ptr certificate = NextCertificate(BioOver(texts.certificate));
  HENGE_RETURN_IF_ERROR(CheckUsage(certificate.get(), files.certificate, X509_PURPOSE_SSL_CLIENT, "a client"));
  absl::Status trusted = Authorities(texts.authorities).ValidUntil(texts.certificate).status();
  if (trusted.ok()) return trusted;
  return absl::FailedPreconditionError(absl::StrCat(
      "members that trust ", files.authorities, " would refuse the certificate ", files.certificate, ": ",
      trusted.message(), ". Issue one by their authority. To replace the authority, first add the new one to ",
      "tls.peer_ca on all members, and remove the old one last"));
}

absl::Status CheckSiteTexts(const TlsTexts& texts, const TlsFiles& files) {
  HENGE_RETURN_IF_ERROR(CheckServerTexts(texts, files));
  const X509Ptr certificate = NextCertificate(BioOver(texts.certificate));
  HENGE_RETURN_IF_ERROR(CheckUsage(certificate.get(), files.certificate, X509_PURPOSE_SSL_CLIENT, "a client"));
  if (const absl::Status trusted = Authorities(texts.authorities).ValidUntil(texts.certificate).status();
      !trusted.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "sites that trust ", files.authorities, " would refuse the certificate ", files.certificate, ": ",
        trusted.message(), ". Issue one by their authority, with `henge pki issue --site NAME`. To replace the ",
        "authority, first add the new one to tls.site_ca at all sites, and remove the old one last"));
  }
  const std::string site = CommonNameIn(texts.certificate);
  if (!site.empty() && NamesExactly(texts.certificate, site)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("the certificate ", files.certificate,
                                                    " must have the name of its site as its common name and as ",
                                                    "an alternative name: use one from `henge pki issue --site NAME`"));
}

absl::Status CheckNamesMember(const TlsTexts& texts, const TlsFiles& files, const std::string& member) {
  if (NextCertificate(BioOver(texts.certificate)) == nullptr) return NoCertificate(files.certificate);
  if (NamesExactly(texts.certificate, member)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the certificate ", files.certificate, " does not name ", member,
      ", so the other members would refuse it: use one that does, as from `henge pki issue ", member, "`"));
}

absl::StatusOr<int64_t> ExpiryOf(const TlsFiles& files) {
  HENGE_ASSIGN_OR_RETURN(const std::string chain, ReadFile(files.certificate, kFileBytesMax));
  const X509Ptr certificate = NextCertificate(BioOver(chain));
  if (certificate == nullptr) return NoCertificate(files.certificate);
  int64_t until = NotAfter(certificate.get());
  until = std::min(until, IssuerExpiry(chain).value_or(until));
  if (files.authorities.empty()) return until;
  HENGE_ASSIGN_OR_RETURN(const std::string bundle, ReadFile(files.authorities, kFileBytesMax));
  // Other authorities than these may have signed a server's certificate.
  return std::min(until, Authorities(bundle).ValidUntil(chain).value_or(LastExpiry(bundle)));
}

}  // namespace henge
