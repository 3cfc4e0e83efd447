#include "node/server/listeners/refused_connections.h"

#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <string_view>
#include <utility>

namespace henge {
namespace {

constexpr Duration kRefusedStaysFor = std::chrono::milliseconds(100);
constexpr size_t kReceivedBytesMax = size_t{64} << 10;

// TLS, RFC 8446: a record is type, version (2 bytes), length (2 bytes) and payload.
constexpr size_t kTlsHeadBytes = 5;
constexpr char kTlsHandshake = 22;
constexpr std::string_view kTlsInternalError("\x15\x03\x03\x00\x02\x02\x50", 7);

// Whether the first record of a handshake has come. If bytes arrive after the close, the system resets the connection,
// and the client may lose the alert.
bool HasClientHello(std::string_view received) {
  if (received.size() < kTlsHeadBytes || received[0] != kTlsHandshake) return false;
  const size_t length = size_t{static_cast<uint8_t>(received[3])} << 8 | static_cast<uint8_t>(received[4]);
  return received.size() >= kTlsHeadBytes + length;
}

// Best effort: a client that can't be told sees the connection end.
void SendTo(const FileDescriptor& fd, const std::string& bytes) {
  if (send(fd.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT) < 0) shutdown(fd.get(), SHUT_RDWR);
}

}  // namespace

void RefusedConnections::Add(const PortProtocol& protocol, FileDescriptor connection, std::string_view why,
                             MonotonicTime now) {
  if (!encrypted_) SendTo(connection, protocol.GreetingOfRefused());
  connections_.push_back({std::move(connection), why, now + kRefusedStaysFor, ""});
}

void RefusedConnections::Serve(const PortProtocol& protocol, MonotonicTime now) {
  std::erase_if(connections_, [&](Connection& connection) { return ServeOne(protocol, connection, now); });
}

bool RefusedConnections::ServeOne(const PortProtocol& protocol, Connection& connection, MonotonicTime now) const {
  char part[4096];
  ssize_t got = 0;
  while ((got = recv(connection.fd.get(), part, sizeof(part), MSG_DONTWAIT)) > 0) {
    connection.received.append(part, static_cast<size_t>(got));
    if (connection.received.size() > kReceivedBytesMax) break;
  }
  const bool ended = got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR);
  if (encrypted_) {
    const bool greeted = HasClientHello(connection.received);
    if (greeted && !ended) SendTo(connection.fd, std::string(kTlsInternalError));
    return greeted || ended || got > 0 || now >= connection.until;
  }
  if (ended) return true;
  const bool last = got > 0 || now >= connection.until;
  const std::optional<std::string> refusal = protocol.Refusal(connection.received, connection.why, last);
  if (refusal.has_value()) SendTo(connection.fd, *refusal);
  return last || refusal.has_value();
}

}  // namespace henge
