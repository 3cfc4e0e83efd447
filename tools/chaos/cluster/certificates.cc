#include "tools/chaos/cluster/certificates.h"

#include "core/base/status_macros.h"
#include "platform/tls/authority.h"

namespace henge::chaos {
namespace {

constexpr int kCertificateDays = 10;

}  // namespace

absl::StatusOr<TlsOptions> MakeAuthorities(const std::string& directory) {
  for (const char* authority : {"clients-ca", "peers-ca", "sites-ca"}) {
    HENGE_RETURN_IF_ERROR(MakeAuthority(directory + "/" + authority, authority, kCertificateDays));
  }
  HENGE_RETURN_IF_ERROR(
      IssueCertificate(directory + "/clients-ca", directory + "/client", {"client", {}, kCertificateDays}));
  return ClientFilesIn(directory);
}

TlsOptions ClientFilesIn(const std::string& directory) {
  return {directory + "/clients-ca.crt", directory + "/client.crt", directory + "/client.key"};
}

absl::Status CertifyNode(const std::string& directory, const std::string& name, const std::string& host) {
  const std::string own = directory + "/" + name;
  HENGE_RETURN_IF_ERROR(IssueCertificate(directory + "/clients-ca", own, {name, {host}, kCertificateDays}));
  return IssueCertificate(directory + "/peers-ca", own + "-peer", {name, {name}, kCertificateDays});
}

std::vector<std::string> TlsFlagsOf(const std::string& directory, const std::string& name) {
  const std::string own = directory + "/" + name;
  return {"--tls-ca=" + directory + "/clients-ca.crt",
          "--tls-cert=" + own + ".crt",
          "--tls-key=" + own + ".key",
          "--tls-peer-ca=" + directory + "/peers-ca.crt",
          "--tls-peer-cert=" + own + "-peer.crt",
          "--tls-peer-key=" + own + "-peer.key"};
}

absl::Status CertifySiteNode(const std::string& directory, const std::string& name, const std::string& site) {
  return IssueCertificate(directory + "/sites-ca", directory + "/" + name + "-site", {site, {site}, kCertificateDays});
}

std::vector<std::string> SiteTlsFlagsOf(const std::string& directory, const std::string& name) {
  const std::string own = directory + "/" + name;
  return {"--tls-site-ca=" + directory + "/sites-ca.crt", "--tls-site-cert=" + own + "-site.crt",
          "--tls-site-key=" + own + "-site.key"};
}

}  // namespace henge::chaos
