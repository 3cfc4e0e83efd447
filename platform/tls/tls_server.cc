#include "platform/tls/tls_server.h"

#include <arpa/inet.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "platform/tls/openssl_ptr.h"

namespace henge {
namespace {

constexpr size_t kTlsRecordBytes = size_t{16} << 10;

std::string TakeAllOf(BIO* bio) {
  std::string bytes(BIO_ctrl_pending(bio), '\0');
  size_t got = 0;
  if (bytes.empty() || BIO_read_ex(bio, bytes.data(), bytes.size(), &got) != 1) return "";
  bytes.resize(got);
  return bytes;
}

absl::Status Unusable(const char* what) {
  return absl::InvalidArgumentError(absl::StrCat("OpenSSL can't use the ", what, ": ", OpensslError()));
}

absl::Status UseIdentity(SSL_CTX* context, const TlsTexts& texts) {
  const BioPtr chain = BioOver(texts.certificate);
  const X509Ptr own = NextCertificate(chain);
  if (own == nullptr || SSL_CTX_use_certificate(context, own.get()) != 1) return Unusable("certificate");
  while (const X509Ptr intermediate = NextCertificate(chain)) {
    if (SSL_CTX_add1_chain_cert(context, intermediate.get()) != 1) return Unusable("certificate's chain");
  }
  ERR_clear_error();  // Reading past the end of the chain leaves an error.
  // Without a callback OpenSSL would ask the terminal for the password of an encrypted key.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const KeyPtr key(PEM_read_bio_PrivateKey(BioOver(texts.key).get(), nullptr, no_password, nullptr));
  if (key == nullptr || SSL_CTX_use_PrivateKey(context, key.get()) != 1 || SSL_CTX_check_private_key(context) != 1) {
    return Unusable("key");
  }
  return absl::OkStatus();
}

absl::Status TrustClientsOf(SSL_CTX* context, const std::string& authorities, ClientCertificate certificate) {
  const BioPtr bundle = BioOver(authorities);
  int count = 0;
  for (; const X509Ptr authority = NextCertificate(bundle); ++count) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get()) != 1) return Unusable("authorities");
  }
  if (count == 0) return Unusable("authorities");
  ERR_clear_error();  // Reading past the end of the bundle leaves an error.
  // As in gRPC, an intermediate authority in the bundle is trusted without its root.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
  const int required = certificate == ClientCertificate::kRequired ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | required, nullptr);
  return absl::OkStatus();
}

// Allows TLS 1.2, restricted to what TLS 1.3 guarantees: forward secrecy, authenticated encryption, and one verified
// certificate per connection.
absl::Status AdmitTls12(SSL_CTX* context) {
  SSL_CTX_clear_options(context, SSL_OP_NO_TLSv1_2);  // RequireTls13() disables TLS 1.2 by default.
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  if (SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) != 1 ||
      SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20") != 1) {
    return absl::InternalError(absl::StrCat("OpenSSL can't serve TLS 1.2: ", OpensslError()));
  }
  return absl::OkStatus();
}

std::string WhyTlsFailed(const SSL* ssl) {
  const long verdict = SSL_get_verify_result(ssl);
  if (verdict == X509_V_OK) return OpensslError();
  return absl::StrCat(OpensslError(), " (", X509_verify_cert_error_string(verdict), ")");
}

// Returns a host name or an IP address as text. Other kinds of name never identify a cluster member, and yield an empty
// string.
std::string TextOfAlternativeName(const GENERAL_NAME* name) {
  int kind = 0;
  const auto* value = static_cast<const ASN1_STRING*>(GENERAL_NAME_get0_value(name, &kind));
  if (kind != GEN_DNS && kind != GEN_IPADD) return "";
  std::string bytes(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)), ASN1_STRING_length(value));
  if (kind == GEN_DNS) return bytes;
  if (bytes.size() != sizeof(in_addr) && bytes.size() != sizeof(in6_addr)) return "";
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
  return text.data();
}

}  // namespace

absl::Status TlsSession::Receive(std::string_view bytes, std::string* plain) {
  ERR_clear_error();
  size_t count = 0;
  if (!bytes.empty() && BIO_write_ex(SSL_get_rbio(ssl_.get()), bytes.data(), bytes.size(), &count) != 1) {
    return absl::ResourceExhaustedError(absl::StrCat("OpenSSL can't take further bytes: ", OpensslError()));
  }
  std::array<char, kTlsRecordBytes> record;
  while (SSL_read_ex(ssl_.get(), record.data(), record.size(), &count) == 1) plain->append(record.data(), count);
  switch (SSL_get_error(ssl_.get(), 0)) {
    case SSL_ERROR_WANT_READ:
      return absl::OkStatus();
    case SSL_ERROR_ZERO_RETURN:
      return absl::CancelledError("the other side has closed its TLS session");
    default:
      return absl::UnauthenticatedError(
          absl::StrCat("TLS has failed: ", WhyTlsFailed(ssl_.get()),
                       ". Check that the other side speaks TLS 1.3, and the certificates of both"));
  }
}

absl::Status TlsSession::Send(std::string_view plain) {
  if (!established()) return absl::FailedPreconditionError("the TLS handshake is not over");
  ERR_clear_error();
  size_t count = 0;
  if (plain.empty() || SSL_write_ex(ssl_.get(), plain.data(), plain.size(), &count) == 1) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("TLS has failed: ", OpensslError()));
}

void TlsSession::Close() {
  if (established()) SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

std::string TlsSession::TakeOutput() { return TakeAllOf(SSL_get_wbio(ssl_.get())); }

bool TlsSession::established() const { return SSL_is_init_finished(ssl_.get()) == 1; }

std::string TlsSession::ClientName() const {
  const X509* shown = established() ? SSL_get0_peer_certificate(ssl_.get()) : nullptr;
  if (shown == nullptr) return "";
  const X509_NAME* subject = X509_get_subject_name(shown);
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at < 0) return "";
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  if (size < 0) return "";
  // The name keeps its full length, so that "admin\0x" can't pass for "admin".
  std::string name(reinterpret_cast<const char*>(text), static_cast<size_t>(size));
  OPENSSL_free(text);
  return name;
}

std::string TlsSession::ClientChain() const {
  const X509* shown = established() ? SSL_get0_peer_certificate(ssl_.get()) : nullptr;
  if (shown == nullptr) return "";
  const BioPtr pem(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(pem.get(), shown);
  const STACK_OF(X509)* intermediates = SSL_get_peer_cert_chain(ssl_.get());
  for (int i = 0; i < sk_X509_num(intermediates); ++i) PEM_write_bio_X509(pem.get(), sk_X509_value(intermediates, i));
  return TakeAllOf(pem.get());
}

std::set<std::string> TlsSession::AlternativeNames() const {
  const X509* shown = established() ? SSL_get0_peer_certificate(ssl_.get()) : nullptr;
  if (shown == nullptr) return {};
  auto* list = static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(shown, NID_subject_alt_name, nullptr, nullptr));
  std::set<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(list); ++i)
    names.insert(TextOfAlternativeName(sk_GENERAL_NAME_value(list, i)));
  GENERAL_NAMES_free(list);
  names.erase("");
  return names;
}

absl::Status TlsServer::Use(const TlsTexts& texts) {
  ERR_clear_error();
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  if (context == nullptr || SSL_CTX_set_min_proto_version(context.get(), TLS1_3_VERSION) != 1) {
    return absl::InternalError(absl::StrCat("OpenSSL can't serve TLS 1.3: ", OpensslError()));
  }
  if (oldest_ == TlsVersion::kTls12) HENGE_RETURN_IF_ERROR(AdmitTls12(context.get()));
  SSL_CTX_set_num_tickets(context.get(), 0);
  // Idle connections release their buffers, because there may be thousands of them.
  SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS);
  HENGE_RETURN_IF_ERROR(UseIdentity(context.get(), texts));
  if (!texts.authorities.empty()) HENGE_RETURN_IF_ERROR(TrustClientsOf(context.get(), texts.authorities, certificate_));
  const std::lock_guard lock(mutex_);
  context_.swap(context);
  return absl::OkStatus();
}

absl::StatusOr<TlsSession> TlsServer::Accept() const {
  HENGE_ASSIGN_OR_RETURN(TlsSession session, NewSession());
  SSL_set_accept_state(session.ssl_.get());
  return session;
}

absl::StatusOr<TlsSession> TlsServer::Connect(const std::string& name, std::string_view protocol) const {
  HENGE_ASSIGN_OR_RETURN(TlsSession session, NewSession());
  SSL* const ssl = session.ssl_.get();
  SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
  const std::string protocols = static_cast<char>(protocol.size()) + std::string(protocol);
  if (name.empty() || SSL_set1_host(ssl, name.c_str()) != 1 || SSL_set_tlsext_host_name(ssl, name.c_str()) != 1 ||
      SSL_set_alpn_protos(ssl, reinterpret_cast<const unsigned char*>(protocols.data()), protocols.size()) != 0) {
    return Unusable("name of the other side");
  }
  SSL_set_connect_state(ssl);
  return session;
}

absl::StatusOr<TlsSession> TlsServer::NewSession() const {
  const std::lock_guard lock(mutex_);
  if (context_ == nullptr) return absl::FailedPreconditionError("this port has no certificate yet");
  TlsSession::SslPtr ssl(SSL_new(context_.get()), SSL_free);
  BioPtr input(BIO_new(BIO_s_mem()));
  BioPtr output(BIO_new(BIO_s_mem()));
  if (ssl == nullptr || input == nullptr || output == nullptr) {
    return absl::ResourceExhaustedError(absl::StrCat("OpenSSL can't begin a session: ", OpensslError()));
  }
  SSL_set_bio(ssl.get(), input.release(), output.release());
  return TlsSession(std::move(ssl));
}

}  // namespace henge
