// Identifies and authorizes the client of a gRPC call. Any thread may call these functions.
#pragma once

#include <grpcpp/server_context.h>

#include "node/server/access/client_identity.h"
#include "node/shards/door.h"

namespace henge {

// Returns the client's address, certificate and token, as `context` has them.
ClientProof ProofOf(const grpc::CallbackServerContext& context);

// Finishes a unary call with an error if the client lacks the right `need`. Returns null if the call may proceed.
grpc::ServerUnaryReactor* RefuseCall(const Door& door, grpc::CallbackServerContext* context, const Need& need);

}  // namespace henge
