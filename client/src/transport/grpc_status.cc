#include "client/src/transport/grpc_status.h"

#include <string>
#include <string_view>
#include <utility>

#include "client/src/transport/tls_advice.h"

namespace henge::sdk {

namespace {

// The meaning of gRPC's own messages for people, by a part of them. A silent node may cause any of several.
constexpr std::pair<const char*, const char*> kMeanings[] = {
    {"Deadline Exceeded", "no answer in time"},
    {"timed out before receiving SETTINGS", "no answer in time"},
    {"handshaker shutdown", "no answer in time"},
    {"CANCELLED", "it kept silent, and the connection was given up"},
    {"Trying to connect an http1.x server", "it serves web pages: perhaps this is its port for metrics"},
    {"certificate verify failed", kNotTrusted},
    {"wrong version number", kNotEncrypted},
    {"tlsv1 alert internal error", kTakesNoMore},
    {"Hostname Verification Check failed", kOtherHost},
};

// Of connections that the other side ends before it has said anything.
constexpr std::string_view kNotConnected = "failed to connect to all addresses; last error: ";
constexpr std::string_view kEnds[] = {"Socket closed", "Connection reset by peer", "Broken pipe"};

}  // namespace

absl::Status FromGrpc(const grpc::Status& status) {
  if (status.ok()) return absl::OkStatus();
  std::string message = status.error_message();
  // gRPC wraps causes into each other; the innermost one says what happened.
  constexpr std::string_view kConnecting = "Failed to connect to remote host: ";
  if (size_t at = message.rfind(kConnecting); at != std::string::npos)
    message = message.substr(at + kConnecting.size());
  for (const std::string_view end : kEnds) {
    if (message.starts_with(kNotConnected) && message.find(end) != std::string::npos) message = kClosedAtOnce;
  }
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED && message.empty()) {
    message = "its release doesn't know this call, or the port serves something else";
  }
  for (const auto& [part, meaning] : kMeanings) {
    if (message.find(part) != std::string::npos) message = meaning;
  }
  return absl::Status(static_cast<absl::StatusCode>(status.error_code()), message);
}

}  // namespace henge::sdk
