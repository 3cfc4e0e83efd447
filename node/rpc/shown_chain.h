// The certificate of a gRPC connection, as CertificateWatch takes it. Any thread.
#pragma once

#include <string>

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

}  // namespace henge
