#include "client/src/transport/channel.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/support/channel_arguments.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/calls/reconnect_pause.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"

namespace henge::sdk {
namespace {

constexpr SteadyDuration kFirstPause = std::chrono::milliseconds(100);
constexpr SteadyDuration kLaterPause = std::chrono::milliseconds(200);
// A blocking command may have no deadline. Only a ping then finds that its node has vanished.
constexpr int kNodePingMs = 20'000;
// More than the largest reply to a Redis command that a node lets through.
constexpr int kReplyMessageBytesMax = 512 << 20;

int ToMs(SteadyDuration time) {
  return static_cast<int>(std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

}  // namespace

std::string Credentials::Show(grpc::ClientContext* context) const {
  if (token == nullptr) return "";
  std::string shown = token->Get();
  if (!shown.empty()) context->AddMetadata("authorization", absl::StrCat("Bearer ", shown));
  return shown;
}

absl::Status Credentials::Explain(absl::Status error) const {
  return token == nullptr ? error : token->Explain(std::move(error));
}

absl::StatusOr<Credentials> CredentialsOf(const TlsOptions& tls, const std::string& token_file,
                                          const TokenFunction& token, bool is_lazy) {
  Credentials credentials{.tls_source = nullptr, .token = nullptr, .tls = tls};
  HENGE_ASSIGN_OR_RETURN(credentials.tls_source, TlsSource::Open(tls));
  HENGE_ASSIGN_OR_RETURN(credentials.token, TokenSource::Open(token_file, token, is_lazy));
  return credentials;
}

std::shared_ptr<grpc::Channel> MakeChannel(const std::string& address, const std::string& target,
                                           SteadyDuration connect_timeout, const ChannelCredentialsPtr& tls,
                                           AfterFailure then) {
  const bool dials = then == AfterFailure::kDials;
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, ToMs(dials ? kFirstPause : kReconnectPauseMax));
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, ToMs(dials ? kLaterPause : kReconnectPauseMax));
  // The time limit of one attempt to connect is this or the present pause, whichever is longer.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, std::max(ToMs(connect_timeout), 1));
  // The node's certificate must be valid for this.
  arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, address);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kNodePingMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kNodePingMs);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // Nodes are reached directly; a proxy in the environment is meant for the web.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  // The SDK's retries choose another node; gRPC's own can't.
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetMaxReceiveMessageSize(kReplyMessageBytesMax);
  arguments.SetMaxSendMessageSize(static_cast<int>(kPeerFrameBytesMax));
  return grpc::CreateCustomChannel(target, tls, arguments);
}

}  // namespace henge::sdk
