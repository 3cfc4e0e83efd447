#include "client/src/transport/tls_advice.h"

#include "absl/strings/match.h"

namespace henge::sdk {

std::string AdviceOn(const std::string& errors, const TlsOptions& tls) {
  if (absl::StrContains(errors, kNotTrusted)) {
    return ". Name the authorities that sign the nodes' certificates (--tls-ca, TlsOptions::ca). "
           "If they are right, the certificate may have expired";
  }
  if (absl::StrContains(errors, kNotEncrypted)) {
    return ". If the cluster works without encryption, leave out the authorities (--tls-ca, TlsOptions::ca)";
  }
  if (absl::StrContains(errors, kOtherHost)) {
    return ". Use a host name of the certificate, or issue one for this name (henge pki issue --host)";
  }
  if (absl::StrContains(errors, kTakesNoMore)) {
    return ". It has too many connections in all, or too many of this host: close some, or use another node. Its log "
           "has ConnectionsRefused";
  }
  if (!absl::StrContains(errors, kClosedAtOnce)) return "";
  if (tls.ca.empty() && tls.ca_pem.empty()) {
    return ". Perhaps it expects encryption (TLS): name the authorities that sign the nodes' certificates (--tls-ca, "
           "TlsOptions::ca)";
  }
  if (tls.certificate.empty() && tls.certificate_pem.empty()) {
    return ". Perhaps it asks clients for a certificate: give yours (--tls-cert and --tls-key, "
           "TlsOptions::certificate). Or it has too many connections: its log then has ConnectionsRefused";
  }
  return ". Perhaps it doesn't trust the certificate of this client (--tls-cert, TlsOptions::certificate), or that has "
         "expired: "
         "its log then has CertificateRefused. Or it has too many connections: ConnectionsRefused";
}

}  // namespace henge::sdk
