// TLS for a node that owns its sockets. It has the same rules as gRPC with the same files (credentials.h).
//
// It does no input or output on connections: the owner brings the bytes that have come, and sends those that it gets.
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

// One side of one connection. Owned by that connection; one thread at a time. After an error the owner sends
// TakeOutput(), which may hold an alert, and closes the connection.
class TlsSession {
 public:
  // Takes bytes from the socket, and appends what they decrypt to. CANCELLED: the other side has ended the session.
  absl::Status Receive(std::string_view bytes, std::string* plain);
  // Encrypts. FAILED_PRECONDITION before the session is established.
  absl::Status Send(std::string_view plain);
  // Tells the other side that nothing follows.
  void Close();
  // The bytes for the socket. Each of the calls above may bring some.
  std::string TakeOutput();

  // Whether the handshake is over. The owner limits the time for it.
  bool established() const;
  // The common name of the other side's certificate, and that certificate with its chain in PEM. Empty if it has shown
  // none.
  std::string ClientName() const;
  std::string ClientChain() const;
  // The alternative names in that certificate: host names, and addresses as text.
  std::set<std::string> AlternativeNames() const;

 private:
  friend class TlsServer;
  using SslPtr = std::unique_ptr<ssl_st, void (*)(ssl_st*)>;
  explicit TlsSession(SslPtr ssl) : ssl_(std::move(ssl)) {}

  SslPtr ssl_;
};

enum class TlsVersion : uint8_t { kTls12, kTls13 };

// Makes the sessions of one port. Thread-safe; sessions may outlive it.
class TlsServer {
 public:
  explicit TlsServer(ClientCertificate certificate, TlsVersion oldest = TlsVersion::kTls13)
      : certificate_(certificate), oldest_(oldest) {}

  // Sessions that begin from now on use `texts`. After an error the former ones stay in use.
  absl::Status Use(const TlsTexts& texts);
  // FAILED_PRECONDITION before the first Use().
  absl::StatusOr<TlsSession> Accept() const;
  // A session as the client of a port with the same authorities, whose certificate must be valid for `name`. It shows
  // this port's certificate, and announces `protocol` (ALPN). The first Receive() begins the handshake.
  absl::StatusOr<TlsSession> Connect(const std::string& name, std::string_view protocol) const;

 private:
  absl::StatusOr<TlsSession> NewSession() const;

  const ClientCertificate certificate_;
  const TlsVersion oldest_;
  mutable std::mutex mutex_;
  std::shared_ptr<ssl_ctx_st> context_;  // protected by mutex_
};

}  // namespace henge
