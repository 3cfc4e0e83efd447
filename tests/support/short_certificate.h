// Certificates that `henge pki` doesn't make: those that last for seconds, and intermediates.
#pragma once

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>

#include "platform/tls/openssl_ptr.h"

namespace henge {

// The content of PREFIX.crt.
inline std::string PemOf(const std::string& prefix) {
  std::stringstream text;
  text << std::ifstream(prefix + ".crt").rdbuf();
  return text.str();
}

// Has the authority at `issuer` sign PREFIX.crt again, so that it expires in `seconds`.
inline void SignAnew(const std::string& prefix, const std::string& issuer, long seconds) {
  const std::string own = PemOf(prefix), above = PemOf(issuer);
  const X509Ptr certificate = NextCertificate(BioOver(own)), authority = NextCertificate(BioOver(above));
  const BioPtr key_file(BIO_new_file((issuer + ".key").c_str(), "r"));
  const KeyPtr key(PEM_read_bio_PrivateKey(key_file.get(), nullptr, nullptr, nullptr));
  ASSERT_TRUE(certificate != nullptr && authority != nullptr && key != nullptr);
  X509_set_issuer_name(certificate.get(), X509_get_subject_name(authority.get()));
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), seconds);
  ASSERT_NE(X509_sign(certificate.get(), key.get(), EVP_sha256()), 0);
  const BioPtr file(BIO_new_file((prefix + ".crt").c_str(), "w"));
  ASSERT_EQ(PEM_write_bio_X509(file.get(), certificate.get()), 1);
}

}  // namespace henge
