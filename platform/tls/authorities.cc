#include "platform/tls/authorities.h"

#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "platform/tls/openssl_ptr.h"

namespace henge {
namespace {

void FreeCertificates(STACK_OF(X509) * certificates) { sk_X509_pop_free(certificates, X509_free); }

using CertificatesPtr = std::unique_ptr<STACK_OF(X509), OpensslDelete<FreeCertificates>>;
using VerificationPtr = std::unique_ptr<X509_STORE_CTX, OpensslDelete<X509_STORE_CTX_free>>;

CertificatesPtr CertificatesIn(const std::string& pem) {
  CertificatesPtr all(sk_X509_new_null());
  const BioPtr bio = BioOver(pem);
  for (X509Ptr next = NextCertificate(bio); next != nullptr; next = NextCertificate(bio)) {
    if (sk_X509_push(all.get(), next.get()) > 0) X509_up_ref(next.get());
  }
  ERR_clear_error();  // the end of the text counts as one
  return all;
}

std::string WhyUntrusted(X509_STORE_CTX* failed) {
  const bool own = X509_STORE_CTX_get_error_depth(failed) == 0;
  switch (const int error = X509_STORE_CTX_get_error(failed)) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return own ? "it has expired" : "an authority above it has expired";
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return own ? "it is not valid yet" : "an authority above it is not valid yet";
    default:
      return absl::StrCat("no trusted authority has signed it (", X509_verify_cert_error_string(error), ")");
  }
}

}  // namespace

Authorities::Authorities(const std::string& bundle) : store_(X509_STORE_new(), X509_STORE_free) {
  // As in gRPC's handshakes, an intermediate in the bundle is an authority without its root.
  X509_STORE_set_flags(store_.get(), X509_V_FLAG_PARTIAL_CHAIN);
  const CertificatesPtr all = CertificatesIn(bundle);
  for (int i = 0; i < sk_X509_num(all.get()); ++i) X509_STORE_add_cert(store_.get(), sk_X509_value(all.get(), i));
}

absl::StatusOr<int64_t> Authorities::ValidUntil(const std::string& chain) const {
  const CertificatesPtr shown = CertificatesIn(chain);
  if (sk_X509_num(shown.get()) <= 0) return absl::UnauthenticatedError("it can't be read");
  const VerificationPtr verification(X509_STORE_CTX_new());
  if (verification == nullptr ||
      X509_STORE_CTX_init(verification.get(), store_.get(), sk_X509_value(shown.get(), 0), shown.get()) != 1) {
    return absl::UnauthenticatedError(absl::StrCat("it can't be checked: ", OpensslError()));
  }
  const bool trusted = X509_verify_cert(verification.get()) == 1;
  ERR_clear_error();
  if (!trusted) return absl::UnauthenticatedError(WhyUntrusted(verification.get()));
  int64_t until = std::numeric_limits<int64_t>::max();
  STACK_OF(X509)* const path = X509_STORE_CTX_get0_chain(verification.get());
  for (int i = 0; i < sk_X509_num(path); ++i) until = std::min(until, NotAfter(sk_X509_value(path, i)));
  return until;
}

std::string CommonNameIn(const std::string& chain) {
  const X509Ptr certificate = NextCertificate(BioOver(chain));
  char name[ub_common_name + 1] = "";
  if (certificate != nullptr) {
    X509_NAME_get_text_by_NID(X509_get_subject_name(certificate.get()), NID_commonName, name, sizeof(name));
  }
  ERR_clear_error();
  return name;
}

// A member's name may look like an address.
bool NamesExactly(const std::string& chain, const std::string& name) {
  constexpr unsigned kExactly = X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;
  const X509Ptr certificate = NextCertificate(BioOver(chain));
  const bool named =
      certificate != nullptr && (X509_check_host(certificate.get(), name.data(), name.size(), kExactly, nullptr) == 1 ||
                                 X509_check_ip_asc(certificate.get(), name.c_str(), kExactly) == 1);
  ERR_clear_error();
  return named;
}

}  // namespace henge
