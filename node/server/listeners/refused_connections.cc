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

// HTTP/2, RFC 9113: a frame is length (3 bytes), type, flags, stream (4 bytes) and payload, big-endian.
constexpr size_t kPrefaceBytes = 24;
constexpr size_t kFrameHeadBytes = 9;
enum FrameType : uint8_t { kHeaders = 1, kSettings = 4, kGoAway = 7 };
constexpr char kEndOfStreamAndHeaders = 0x5;
constexpr uint32_t kEnhanceYourCalm = 0xb;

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

void AppendBigEndian(uint64_t number, int bytes, std::string* out) {
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) *out += static_cast<char>(number >> shift);
}

std::string FrameOf(FrameType type, char flags, uint32_t stream, std::string_view payload) {
  std::string frame;
  AppendBigEndian(payload.size(), 3, &frame);
  frame += static_cast<char>(type);
  frame += flags;
  AppendBigEndian(stream, 4, &frame);
  return frame.append(payload);
}

// RFC 7541, "literal header field without indexing", for texts below 127 bytes.
void AppendHeader(std::string_view name, std::string_view value, std::string* out) {
  *out += '\0';
  for (std::string_view text : {name, value}) {
    *out += static_cast<char>(text.size());
    *out += text;
  }
}

// An answer without a message, as gRPC sends it for a call that failed at once.
std::string RefusalOf(uint32_t stream, std::string_view why) {
  std::string headers = "\x88";  // ":status: 200"
  AppendHeader("content-type", "application/grpc", &headers);
  AppendHeader("grpc-status", "14", &headers);  // UNAVAILABLE
  AppendHeader("grpc-message", why, &headers);
  return FrameOf(kHeaders, kEndOfStreamAndHeaders, stream, headers);
}

std::string EndOfConnection(uint32_t last_stream, std::string_view why) {
  std::string payload;
  AppendBigEndian(last_stream, 4, &payload);
  AppendBigEndian(kEnhanceYourCalm, 4, &payload);
  payload += why;
  return FrameOf(kGoAway, 0, 0, payload);
}

// The stream of the first call in `received`, or 0.
uint32_t FirstCall(std::string_view received) {
  const auto number = [&](size_t at, int bytes) {
    uint32_t value = 0;
    for (int i = 0; i < bytes; ++i) value = value << 8 | static_cast<uint8_t>(received[at + i]);
    return value;
  };
  for (size_t at = kPrefaceBytes; at + kFrameHeadBytes <= received.size(); at += kFrameHeadBytes + number(at, 3)) {
    if (received[at + 3] == kHeaders) return number(at + 5, 4);
  }
  return 0;
}

// Best effort: a client that can't be told sees the connection end.
void SendTo(const FileDescriptor& fd, const std::string& bytes) {
  if (send(fd.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT) < 0) shutdown(fd.get(), SHUT_RDWR);
}

}  // namespace

void RefusedConnections::Add(FileDescriptor connection, std::string_view why, MonotonicTime now) {
  if (!encrypted_) SendTo(connection, FrameOf(kSettings, 0, 0, ""));
  connections_.push_back({std::move(connection), why, now + kRefusedStaysFor, ""});
}

void RefusedConnections::Serve(MonotonicTime now) {
  std::erase_if(connections_, [this, now](Connection& connection) { return ServeOne(connection, now); });
}

bool RefusedConnections::ServeOne(Connection& connection, MonotonicTime now) const {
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
  const uint32_t call = FirstCall(connection.received);
  if (call == 0 && !ended && got <= 0 && now < connection.until) return false;
  if (!ended) {
    SendTo(connection.fd, (call != 0 ? RefusalOf(call, connection.why) : "") + EndOfConnection(call, connection.why));
  }
  return true;
}

}  // namespace henge
