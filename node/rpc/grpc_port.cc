#include "node/rpc/grpc_port.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/status_macros.h"
#include "node/grpc_compat/channelz_counts.h"
#include "node/grpc_compat/oversize_watch.h"
#include "node/grpc_compat/reset_watch.h"
#include "node/server/listeners/connection_limits.h"

namespace henge {
namespace {

constexpr char kCancelsTooMuch[] = "has cancelled too many calls in a second";
constexpr char kSendsTooMuch[] = "sends a message that is far too long";

// HTTP/2, RFC 9113: a frame is length (3 bytes), type, flags, stream (4 bytes) and payload, big-endian.
constexpr size_t kPrefaceBytes = 24;
constexpr size_t kFrameHeadBytes = 9;
enum FrameType : uint8_t { kHeaders = 1, kSettings = 4, kGoAway = 7 };
constexpr char kEndOfStreamAndHeaders = 0x5;
constexpr uint32_t kEnhanceYourCalm = 0xb;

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

// Appends an HPACK "literal header field without indexing" (RFC 7541). Name and value must be shorter than 127 bytes.
void AppendHeader(std::string_view name, std::string_view value, std::string* out) {
  *out += '\0';
  for (std::string_view text : {name, value}) {
    *out += static_cast<char>(text.size());
    *out += text;
  }
}

// Returns a trailers-only response with UNAVAILABLE, as gRPC sends for a call that fails at once.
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

// Returns the stream id of the first call in `received`, or 0 if there is none.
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

class GrpcPort final : public PortProtocol {
 public:
  GrpcPort(std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor, int64_t message_bytes,
           const Clock& clock)
      : acceptor_(std::move(acceptor)), calls_(CountsOfNewestServer()) {
    if (calls_ == nullptr) return;
    resets_.emplace(*calls_, clock, kUnfinishedCallsPerSecond);
    const auto bytes = [this](int64_t least) { return BytesReceived(descriptors_, least); };
    oversize_.emplace(*calls_, bytes, clock, OversizeLimits{kBytesWithoutMessageMax, message_bytes});
  }

  void Take(AcceptedConnection accepted) override {
    grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters parameters;
    parameters.listener_fd = accepted.socket;
    parameters.fd = accepted.connection.Release();
    descriptors_.insert(parameters.fd);
    acceptor_->HandleNewConnection(&parameters);
  }

  std::string GreetingOfRefused() const override { return FrameOf(kSettings, 0, 0, ""); }

  // Fails the connection's first call as a gRPC server would, and then sends GOAWAY.
  std::optional<std::string> Refusal(std::string_view received, std::string_view why, bool last) const override {
    const uint32_t call = FirstCall(received);
    if (call == 0 && !last) return std::nullopt;
    return (call != 0 ? RefusalOf(call, why) : "") + EndOfConnection(call, why);
  }

  std::vector<Misuse> FindMisuse() override {
    if (calls_ == nullptr) return {};
    // A host is penalized for cancelling many calls only if it does so repeatedly. Well-behaved clients also cancel
    // many calls at once, when a stall expires all their deadlines.
    return {{resets_->Look(), kCancelsTooMuch, Probation::Begins::kIfRepeated},
            {oversize_->Look(), kSendsTooMuch, Probation::Begins::kAtOnce}};
  }

  std::optional<MonotonicTime> next_look() const override {
    return calls_ == nullptr ? std::nullopt : std::optional(resets_->next_look());
  }

 private:
  const std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor_;
  // Null if this build of gRPC doesn't count calls. Abusive connections are then not detected.
  const std::unique_ptr<CallCounts> calls_;
  std::set<int> descriptors_;  // Every descriptor that was ever passed to gRPC.
  std::optional<ResetWatch> resets_;
  std::optional<OversizeWatch> oversize_;
};

}  // namespace

std::unique_ptr<PortProtocol> MakeGrpcPort(std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor,
                                           int64_t message_bytes, const Clock& clock) {
  return std::make_unique<GrpcPort>(std::move(acceptor), message_bytes, clock);
}

absl::StatusOr<StartedGrpc> StartGrpc(grpc::ServerBuilder* builder, int64_t message_bytes, const TlsFiles& tls,
                                      ClientCertificate certificate, const Clock& clock) {
  HENGE_ASSIGN_OR_RETURN(const std::shared_ptr<grpc::ServerCredentials> credentials,
                         MakeServerCredentials(tls, certificate));
  using External = grpc::ServerBuilder::experimental_type::ExternalConnectionType;
  auto acceptor = builder->experimental().AddExternalConnectionAcceptor(External::FROM_FD, credentials);
  std::unique_ptr<grpc::Server> server = builder->BuildAndStart();
  if (server == nullptr) return absl::InternalError("gRPC can't start a server: the log has its reason");
  return StartedGrpc{std::move(server), MakeGrpcPort(std::move(acceptor), message_bytes, clock)};
}

}  // namespace henge
