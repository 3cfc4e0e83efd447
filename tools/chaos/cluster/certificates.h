// Certificates for a cluster on this machine, as `henge pki` makes them. All lie in one directory.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/tls.h"

namespace henge::chaos {

// Creates the certificate authorities and a client certificate. Returns the paths of the client's files.
absl::StatusOr<TlsOptions> MakeAuthorities(const std::string& directory);
TlsOptions ClientFilesIn(const std::string& directory);

absl::Status CertifyNode(const std::string& directory, const std::string& name, const std::string& host);
std::vector<std::string> TlsFlagsOf(const std::string& directory, const std::string& name);

// Issues the certificate with which the node `name` of `site` connects to other sites.
absl::Status CertifySiteNode(const std::string& directory, const std::string& name, const std::string& site);
std::vector<std::string> SiteTlsFlagsOf(const std::string& directory, const std::string& name);

}  // namespace henge::chaos
