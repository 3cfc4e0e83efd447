// Certificates for a cluster on this machine, as `henge pki` makes them. All lie in one directory.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/tls.h"

namespace henge::chaos {

// Also issues a certificate for clients, and returns their files.
absl::StatusOr<TlsOptions> MakeAuthorities(const std::string& directory);
TlsOptions ClientFilesIn(const std::string& directory);

absl::Status CertifyNode(const std::string& directory, const std::string& name, const std::string& host);
std::vector<std::string> TlsFlagsOf(const std::string& directory, const std::string& name);

// The same for the link port of a node of `site`.
absl::Status CertifySiteNode(const std::string& directory, const std::string& name, const std::string& site);
std::vector<std::string> SiteTlsFlagsOf(const std::string& directory, const std::string& name);

}  // namespace henge::chaos
