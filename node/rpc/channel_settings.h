// The settings of all connections of a node: limits, keepalive, windows.
#pragma once

#include <memory>
#include <string>

#include <grpcpp/channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/server_builder.h>
#include <grpcpp/support/channel_arguments.h>

namespace henge {

inline constexpr uint32_t kPeerProtocol = 1;

// A channel of its own to a peer. It dials forever, with pauses that grow up to about a second. `target` has IP
// addresses, as NameLookup gives them. With encryption, the peer's certificate must be valid for its `name`, wherever
// it listens.
std::shared_ptr<grpc::Channel> MakePeerChannel(const std::string& target, const std::string& name,
                                               const std::shared_ptr<grpc::ChannelCredentials>& credentials);

// How much a caller may send before it waits for the server. Only a window that grows fills a link between sites.
enum class ReceiveWindow : uint8_t { kFixed, kFollowsLink };

// Applies the settings that the listeners of all ports share. `frame_bytes_max` limits what comes in.
void ConfigureServer(grpc::ServerBuilder* builder, size_t frame_bytes_max, int streams_max,
                     ReceiveWindow window = ReceiveWindow::kFixed);
// The same, with the settings of the client port.
void ConfigureClientServer(grpc::ServerBuilder* builder);

// Bounds the buffers of all connections of one port. Beyond it, gRPC ends calls on any of them. So each port has a
// bound of its own: clients can't break the connections between members.
void LimitMemory(grpc::ServerBuilder* builder, size_t bytes_max);

}  // namespace henge
