// Owners of OpenSSL's objects, and its last error as text.
#pragma once

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cstdint>
#include <cstdio>
#include <ctime>
#include <memory>
#include <string>

namespace henge {

template <auto Free>
struct OpensslDelete {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};

using X509Ptr = std::unique_ptr<X509, OpensslDelete<X509_free>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, OpensslDelete<EVP_PKEY_free>>;
using BioPtr = std::unique_ptr<BIO, OpensslDelete<BIO_free_all>>;
using FilePtr = std::unique_ptr<std::FILE, OpensslDelete<std::fclose>>;

// Reads `text`, which must outlive the result.
inline BioPtr BioOver(const std::string& text) {
  return BioPtr(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

// Null if no PEM certificate follows.
inline X509Ptr NextCertificate(const BioPtr& bio) {
  return X509Ptr(PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr));
}

// When `certificate` expires, in seconds since the epoch; 0 if that can't be read.
inline int64_t NotAfter(const X509* certificate) {
  std::tm utc{};
  return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &utc) == 1 ? int64_t{timegm(&utc)} : 0;
}

// Clears the thread's queue of errors.
inline std::string OpensslError() {
  char text[256] = "unknown";
  if (const unsigned long code = ERR_get_error(); code != 0) ERR_error_string_n(code, text, sizeof(text));
  ERR_clear_error();
  return text;
}

}  // namespace henge
