#include "node/rpc/channel_settings.h"

#include <grpc/grpc.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/resource_quota.h>

#include <limits>

#include "core/base/limits.h"
#include "node/server/listeners/connection_limits.h"

namespace henge {
namespace {

// A connection that broke without notice is detected after the time and the timeout together.
constexpr int kKeepaliveTimeMs = 10'000;
constexpr int kDialPauseMinMs = 50;
constexpr int kDialPauseMaxMs = 1'000;
constexpr int kDialTimeMinMs = 2'000;

template <class Arguments>
void ShareArguments(Arguments&& set) {
  set(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveTimeMs);
  set(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kUnansweredMaxMs);
  set(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  set(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kStreamWindowBytes);
  set(GRPC_ARG_MAX_METADATA_SIZE, kMetadataBytesMax);
}

}  // namespace

std::shared_ptr<grpc::Channel> MakePeerChannel(const std::string& target, const std::string& name,
                                               const std::shared_ptr<grpc::ChannelCredentials>& credentials) {
  grpc::ChannelArguments arguments;
  arguments.SetSslTargetNameOverride(name);
  ShareArguments([&arguments](const char* name, int value) { arguments.SetInt(name, value); });
  // Without it the window of the connection stays at 64 KiB, and each page of a copy waits for a round trip.
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 1);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, kDialPauseMinMs);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, kDialTimeMinMs);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kDialPauseMaxMs);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetMaxReceiveMessageSize(static_cast<int>(kPeerFrameBytesMax));
  arguments.SetMaxSendMessageSize(static_cast<int>(kPeerFrameBytesMax));
  return grpc::CreateCustomChannel(target, credentials, arguments);
}

void ConfigureServer(grpc::ServerBuilder* builder, size_t frame_bytes_max, int streams_max, ReceiveWindow window) {
  ShareArguments([builder](const char* name, int value) { builder->AddChannelArgument(name, value); });
  builder->AddChannelArgument(GRPC_ARG_HTTP2_BDP_PROBE, window == ReceiveWindow::kFollowsLink ? 1 : 0);
  // Otherwise a second process could listen on the same port and take half of the connections.
  builder->AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
  builder->AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, kPingIntervalMinMs);
  builder->AddChannelArgument(GRPC_ARG_HTTP2_MAX_PING_STRIKES, kEarlyPingsMax);
  builder->AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, streams_max);
  builder->AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeTimeoutMs);
  // gRPC 1.51 reads a message to its end before it compares the length with this. Until then LimitMemory() bounds it.
  builder->SetMaxReceiveMessageSize(static_cast<int>(frame_bytes_max));
  // One reply may carry all versions of a record that was merged from several of the largest size.
  builder->SetMaxSendMessageSize(static_cast<int>(kPeerFrameBytesMax));
  // Reflection is the only service with threads of its own: one, which wakes seldom.
  builder->SetSyncServerOption(grpc::ServerBuilder::NUM_CQS, 1);
  builder->SetSyncServerOption(grpc::ServerBuilder::MIN_POLLERS, 1);
  builder->SetSyncServerOption(grpc::ServerBuilder::MAX_POLLERS, 1);
  builder->SetSyncServerOption(grpc::ServerBuilder::CQ_TIMEOUT_MSEC, 60'000);
}

void ConfigureClientServer(grpc::ServerBuilder* builder) {
  ConfigureServer(builder, kClientFrameBytesMax, kClientStreamsMax);
  // A Redis command whose reply is too large is undone. A further limit here would drop the reply of one that has run.
  builder->SetMaxSendMessageSize(std::numeric_limits<int>::max());
  builder->AddChannelArgument(GRPC_ARG_MAX_CONNECTION_IDLE_MS, kClientIdleMaxMs);
}

void LimitMemory(grpc::ServerBuilder* builder, size_t bytes_max) {
  grpc::ResourceQuota quota;
  quota.Resize(bytes_max);
  quota.SetMaxThreads(kServerThreadsMax);
  builder->SetResourceQuota(quota);
}

}  // namespace henge
