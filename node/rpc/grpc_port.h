// gRPC as the protocol of a Listener's port.
//
// gRPC 1.51 has no bound for cancelled calls, and finds a message too long only at its end. So this protocol names such
// connections to the listener (node/grpc_compat/reset_watch.h, node/grpc_compat/oversize_watch.h).
#pragma once

#include <cstdint>
#include <memory>

#include <grpcpp/server_builder.h>

#include "core/runtime/clock.h"
#include "node/server/listeners/port_protocol.h"

namespace henge {

// For the running server that `acceptor` belongs to; the process has built no other server since. `message_bytes` is
// the most that the server takes in one message. `clock` outlives the result.
std::unique_ptr<PortProtocol> MakeGrpcPort(std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor,
                                           int64_t message_bytes, const Clock& clock);

}  // namespace henge
