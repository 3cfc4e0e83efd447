// Serves gRPC on the connections of a Listener.
//
// gRPC 1.51 doesn't limit cancelled calls, and notices an oversized message only at its end. So this protocol detects
// such connections and reports them to the listener (node/grpc_compat/reset_watch.h,
// node/grpc_compat/oversize_watch.h).
#pragma once

#include <cstdint>
#include <memory>

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "core/runtime/clock.h"
#include "node/server/listeners/port_protocol.h"
#include "platform/tls/credentials.h"

namespace henge {

// Returns the protocol for the running server of `acceptor`, which must be the last server that the process has built.
// `message_bytes` is that server's limit for one message. `clock` must outlive the result.
std::unique_ptr<PortProtocol> MakeGrpcPort(std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor,
                                           int64_t message_bytes, const Clock& clock);

struct StartedGrpc {
  std::unique_ptr<grpc::Server> server;
  std::unique_ptr<PortProtocol> protocol;  // Passes a Listener's connections to `server`.
};

// Starts a server without a listening socket. The arguments are as for MakeGrpcPort() and MakeServerCredentials().
absl::StatusOr<StartedGrpc> StartGrpc(grpc::ServerBuilder* builder, int64_t message_bytes, const TlsFiles& tls,
                                      ClientCertificate certificate, const Clock& clock);

}  // namespace henge
