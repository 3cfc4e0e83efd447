// A certificate authority in a folder, for development and for small clusters.
//
// Its key lies there unencrypted, readable by its owner only. Organisations with an authority of their own use that.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace henge {

struct CertificateOrder {
  std::string common_name;         // whom it names: a node or a client
  std::vector<std::string> hosts;  // names and addresses that it is valid for
  int days = 365;
};

// Writes PREFIX.crt and PREFIX.key, a new authority. ALREADY_EXISTS if one of them exists: the certificates that it
// signed would be worthless.
absl::Status MakeAuthority(const std::string& prefix, const std::string& common_name, int days);

// Writes PREFIX.crt and PREFIX.key, signed by the authority at `authority_prefix`. Files that exist are replaced, each
// in one step. NOT_FOUND if there is no authority.
absl::Status IssueCertificate(const std::string& authority_prefix, const std::string& prefix,
                              const CertificateOrder& order);

}  // namespace henge
