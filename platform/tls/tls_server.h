// TLS for the sockets that a node manages itself. It applies the same rules to the same files as gRPC does
// (credentials.h).
//
// It does no I/O. The owner of a socket passes in the bytes received, and sends the bytes that it gets back.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "platform/tls/credentials.h"
#include "platform/tls/tls_files.h"

struct ssl_ctx_st;
struct ssl_st;

namespace henge {

// One side of a TLS connection. The connection owns it, and uses it on one thread at a time. After an error, the owner
// must send TakeOutput(), which may hold an alert, and close the connection.
class TlsSession {
 public:
  // Decrypts `bytes` from the socket and appends the result to `plain`. Returns CANCELLED if the other side has closed
  // the session.
  absl::Status Receive(std::string_view bytes, std::string* plain);
  // Encrypts `plain` for TakeOutput(). Returns FAILED_PRECONDITION before the session is established.
  absl::Status Send(std::string_view plain);
  // Tells the other side that nothing follows.
  void Close();
  // Removes and returns the bytes to write to the socket. Receive(), Send() and Close() may each produce some.
  std::string TakeOutput();

  // Returns true once the handshake is complete. The owner must enforce a timeout for the handshake.
  bool established() const;
  // ClientName() returns the common name of the other side's certificate. ClientChain() returns the certificate with
  // its chain in PEM. Both are empty if that side presented no certificate.
  std::string ClientName() const;
  std::string ClientChain() const;
  // Returns the subject alternative names of the other side's certificate: host names, and IP addresses as text.
  std::set<std::string> AlternativeNames() const;

 private:
  friend class TlsServer;
  using SslPtr = std::unique_ptr<ssl_st, void (*)(ssl_st*)>;
  explicit TlsSession(SslPtr ssl) : ssl_(std::move(ssl)) {}

  SslPtr ssl_;
};

enum class TlsVersion : uint8_t { kTls12, kTls13 };

// Creates the TLS sessions of one port. Thread-safe. Sessions may outlive it.
class TlsServer {
 public:
  explicit TlsServer(ClientCertificate certificate, TlsVersion oldest = TlsVersion::kTls13)
      : certificate_(certificate), oldest_(oldest) {}

  // Makes new sessions use the certificates in `texts`. After an error, the previous certificates stay in use.
  absl::Status Use(const TlsTexts& texts);
  // Returns a session for an incoming connection, or FAILED_PRECONDITION before the first Use().
  absl::StatusOr<TlsSession> Accept() const;
  // Returns a session for an outgoing connection. The server's certificate must be valid for `name`, and come from an
  // authority that this port trusts. The session presents this port's certificate and announces `protocol` (ALPN). Its
  // first Receive() begins the handshake.
  absl::StatusOr<TlsSession> Connect(const std::string& name, std::string_view protocol) const;

 private:
  absl::StatusOr<TlsSession> NewSession() const;

  const ClientCertificate certificate_;
  const TlsVersion oldest_;
  mutable std::mutex mutex_;
  std::shared_ptr<ssl_ctx_st> context_;  // protected by mutex_
};

}  // namespace henge
