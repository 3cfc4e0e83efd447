// gRPC as the protocol of a Listener's port.
//
// gRPC 1.51 has no bound for cancelled calls, and finds a message too long only at its end. So this protocol names such
// connections to the listener (node/grpc_compat/reset_watch.h, node/grpc_compat/oversize_watch.h).
#pragma once

#include <cstdint>
#include <memory>

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "core/runtime/clock.h"
#include "node/server/listeners/port_protocol.h"
#include "platform/tls/credentials.h"

namespace henge {

// For the running server that `acceptor` belongs to; the process has built no other server since. `message_bytes` is
// the most that the server takes in one message. `clock` outlives the result.
std::unique_ptr<PortProtocol> MakeGrpcPort(std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor,
                                           int64_t message_bytes, const Clock& clock);

struct StartedGrpc {
  std::unique_ptr<grpc::Server> server;
  std::unique_ptr<PortProtocol> protocol;  // brings it the connections of a Listener
};

// Starts a server that listens nowhere itself. The arguments are those of MakeGrpcPort() and MakeServerCredentials().
absl::StatusOr<StartedGrpc> StartGrpc(grpc::ServerBuilder* builder, int64_t message_bytes, const TlsFiles& tls,
                                      ClientCertificate certificate, const Clock& clock);

}  // namespace henge
