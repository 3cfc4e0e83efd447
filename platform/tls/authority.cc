#include "platform/tls/authority.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "platform/tls/openssl_ptr.h"

namespace henge {
namespace {

constexpr long kSecondsPerDay = 86'400;
// A certificate is valid from an hour ago, for machines whose clocks are late.
constexpr long kBackdateSeconds = -3'600;
constexpr mode_t kForAll = 0644;
constexpr mode_t kForOwner = 0600;

struct Identity {
  X509Ptr certificate;
  KeyPtr key;
};

absl::Status OpensslFailed(const char* doing) {
  return absl::InternalError(absl::StrCat(doing, " failed: ", OpensslError()));
}

absl::Status AddExtension(X509* certificate, X509* issuer, int type, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, type, value.c_str());
  if (extension == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat("a certificate can't hold \"", value, "\": ", OpensslError()));
  }
  const int added = X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
  return added == 1 ? absl::OkStatus() : OpensslFailed("adding an extension");
}

// All fields but the extensions and the signature.
absl::StatusOr<Identity> Begin(const std::string& common_name, int days, X509* issuer) {
  Identity made{X509Ptr(X509_new()), KeyPtr(EVP_EC_gen("P-256"))};
  if (made.certificate == nullptr || made.key == nullptr) return OpensslFailed("making a key");
  X509* certificate = made.certificate.get();
  uint64_t serial = 0;
  X509_NAME* subject = X509_get_subject_name(certificate);
  const auto* text = reinterpret_cast<const unsigned char*>(common_name.c_str());
  const bool filled =
      RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof(serial)) == 1 &&
      ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial >> 1) == 1 &&
      X509_set_version(certificate, X509_VERSION_3) == 1 &&
      X509_gmtime_adj(X509_getm_notBefore(certificate), kBackdateSeconds) != nullptr &&
      X509_gmtime_adj(X509_getm_notAfter(certificate), days * kSecondsPerDay) != nullptr &&
      X509_set_pubkey(certificate, made.key.get()) == 1 &&
      X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, text, -1, -1, 0) == 1 &&
      X509_set_issuer_name(certificate, issuer == nullptr ? subject : X509_get_subject_name(issuer)) == 1;
  if (!filled) return OpensslFailed("filling a certificate");
  return made;
}

// A symbolic link stays as it is: the file behind it is replaced, or made.
absl::StatusOr<std::string> BehindLinks(const std::string& name) {
  constexpr int kLinksMax = 40;  // as the system follows them
  std::filesystem::path path = name;
  std::error_code unused;
  for (int links = 0; links < kLinksMax && std::filesystem::is_symlink(path, unused); ++links) {
    path = path.parent_path() / std::filesystem::read_symlink(path, unused);
  }
  const std::filesystem::file_status there = std::filesystem::symlink_status(path, unused);
  if (!std::filesystem::exists(there) || std::filesystem::is_regular_file(there)) return path.string();
  return absl::FailedPreconditionError(
      absl::StrCat(name, " is not a regular file: remove it, or name another directory"));
}

absl::Status WriteFile(const std::string& name, mode_t mode, const BioPtr& content) {
  HENGE_ASSIGN_OR_RETURN(const std::string path, BehindLinks(name));
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(content.get(), &bytes);
  const std::string partial = path + ".partial";
  unlink(partial.c_str());
  const int file = open(partial.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  const bool written = file >= 0 && write(file, bytes, static_cast<size_t>(size)) == size && fsync(file) == 0;
  const int error = errno;
  if (file >= 0) close(file);
  if (written && std::rename(partial.c_str(), path.c_str()) == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("can't write ", path, ": ", std::strerror(written ? errno : error)));
}

// The key first: a certificate never stands there without its key.
absl::Status Write(const std::string& prefix, const Identity& identity) {
  const BioPtr key(BIO_new(BIO_s_mem()));
  const BioPtr certificate(BIO_new(BIO_s_mem()));
  if (PEM_write_bio_PrivateKey(key.get(), identity.key.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1 ||
      PEM_write_bio_X509(certificate.get(), identity.certificate.get()) != 1) {
    return OpensslFailed("encoding a certificate");
  }
  HENGE_RETURN_IF_ERROR(WriteFile(prefix + ".key", kForOwner, key));
  return WriteFile(prefix + ".crt", kForAll, certificate);
}

absl::StatusOr<Identity> ReadAuthority(const std::string& prefix) {
  const FilePtr certificate(std::fopen((prefix + ".crt").c_str(), "re"));
  const FilePtr key(std::fopen((prefix + ".key").c_str(), "re"));
  if (certificate == nullptr || key == nullptr) {
    return absl::NotFoundError(
        absl::StrCat("there is no authority at ", prefix, ".crt and .key: make one with `henge pki init`"));
  }
  Identity authority{X509Ptr(PEM_read_X509(certificate.get(), nullptr, nullptr, nullptr)),
                     KeyPtr(PEM_read_PrivateKey(key.get(), nullptr, nullptr, nullptr))};
  if (authority.certificate == nullptr || authority.key == nullptr) return OpensslFailed("reading the authority");
  return authority;
}

// A comma would begin another name in OpenSSL's notation.
absl::Status CheckHost(const std::string& host) {
  const bool plain = !host.empty() && std::all_of(host.begin(), host.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || std::string_view(".-_:*").find(c) != std::string::npos;
  });
  if (plain) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("\"", host, "\" is neither a host name nor an address"));
}

std::string AlternativeNames(const std::vector<std::string>& hosts) {
  return absl::StrJoin(hosts, ",", [](std::string* out, const std::string& host) {
    unsigned char address[sizeof(in6_addr)];
    const bool is_address =
        inet_pton(AF_INET, host.c_str(), address) == 1 || inet_pton(AF_INET6, host.c_str(), address) == 1;
    absl::StrAppend(out, is_address ? "IP:" : "DNS:", host);
  });
}

}  // namespace

absl::Status MakeAuthority(const std::string& prefix, const std::string& common_name, int days) {
  for (const char* ending : {".crt", ".key"}) {
    if (access((prefix + ending).c_str(), F_OK) == 0) {
      return absl::AlreadyExistsError(
          absl::StrCat(prefix, ending, " exists: a new authority would make all its certificates worthless"));
    }
  }
  HENGE_ASSIGN_OR_RETURN(const Identity made, Begin(common_name, days, nullptr));
  X509* certificate = made.certificate.get();
  HENGE_RETURN_IF_ERROR(AddExtension(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE"));
  HENGE_RETURN_IF_ERROR(AddExtension(certificate, certificate, NID_key_usage, "critical,keyCertSign,cRLSign"));
  HENGE_RETURN_IF_ERROR(AddExtension(certificate, certificate, NID_subject_key_identifier, "hash"));
  if (X509_sign(certificate, made.key.get(), EVP_sha256()) == 0) return OpensslFailed("signing a certificate");
  return Write(prefix, made);
}

absl::Status IssueCertificate(const std::string& authority_prefix, const std::string& prefix,
                              const CertificateOrder& order) {
  for (const std::string& host : order.hosts) HENGE_RETURN_IF_ERROR(CheckHost(host));
  HENGE_ASSIGN_OR_RETURN(const Identity authority, ReadAuthority(authority_prefix));
  HENGE_ASSIGN_OR_RETURN(const Identity made, Begin(order.common_name, order.days, authority.certificate.get()));
  X509* certificate = made.certificate.get();
  X509* issuer = authority.certificate.get();
  HENGE_RETURN_IF_ERROR(AddExtension(certificate, issuer, NID_basic_constraints, "critical,CA:FALSE"));
  HENGE_RETURN_IF_ERROR(AddExtension(certificate, issuer, NID_key_usage, "critical,digitalSignature"));
  // An owner without a host is a client, and can't pass for a server.
  const char* const usage = order.hosts.empty() ? "clientAuth" : "serverAuth,clientAuth";
  HENGE_RETURN_IF_ERROR(AddExtension(certificate, issuer, NID_ext_key_usage, usage));
  HENGE_RETURN_IF_ERROR(AddExtension(certificate, issuer, NID_authority_key_identifier, "keyid"));
  if (!order.hosts.empty()) {
    HENGE_RETURN_IF_ERROR(AddExtension(certificate, issuer, NID_subject_alt_name, AlternativeNames(order.hosts)));
  }
  if (X509_sign(certificate, authority.key.get(), EVP_sha256()) == 0) return OpensslFailed("signing a certificate");
  return Write(prefix, made);
}

}  // namespace henge
