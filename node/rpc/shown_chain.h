// Reads the other side's certificate from a gRPC connection, in the form that CertificateWatch takes. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/auth_context.h>

namespace henge {

// Returns the other side's certificate in PEM, followed by its intermediates. Returns an empty string if it presented
// none, or if `about` is null.
inline std::string ChainOf(const grpc::AuthContext* about) {
  std::string chain;
  if (about == nullptr) return chain;
  for (const char* property : {GRPC_X509_PEM_CERT_PROPERTY_NAME, GRPC_X509_PEM_CERT_CHAIN_PROPERTY_NAME}) {
    for (const grpc::string_ref& pem : about->FindPropertyValues(property)) chain.append(pem.data(), pem.size());
  }
  return chain;
}

// Returns the common name in the other side's certificate, or an empty string if there is none.
inline std::string CommonNameOf(const grpc::AuthContext* about) {
  if (about == nullptr || !about->IsPeerAuthenticated()) return "";
  const std::vector<grpc::string_ref> names = about->FindPropertyValues(GRPC_X509_CN_PROPERTY_NAME);
  return names.empty() ? "" : std::string(names[0].data(), names[0].size());
}

}  // namespace henge
