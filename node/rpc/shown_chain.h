// The certificate of a gRPC connection, as CertificateWatch takes it. Any thread.
#pragma once

#include <string>
#include <vector>

#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/auth_context.h>

namespace henge {

// The PEM certificate that the other side has shown, then its intermediates. Empty if it has shown none; `about` may be
// null.
inline std::string ChainOf(const grpc::AuthContext* about) {
  std::string chain;
  if (about == nullptr) return chain;
  for (const char* property : {GRPC_X509_PEM_CERT_PROPERTY_NAME, GRPC_X509_PEM_CERT_CHAIN_PROPERTY_NAME}) {
    for (const grpc::string_ref& pem : about->FindPropertyValues(property)) chain.append(pem.data(), pem.size());
  }
  return chain;
}

// The common name in that certificate; empty if there is none.
inline std::string CommonNameOf(const grpc::AuthContext* about) {
  if (about == nullptr || !about->IsPeerAuthenticated()) return "";
  const std::vector<grpc::string_ref> names = about->FindPropertyValues(GRPC_X509_CN_PROPERTY_NAME);
  return names.empty() ? "" : std::string(names[0].data(), names[0].size());
}

}  // namespace henge
