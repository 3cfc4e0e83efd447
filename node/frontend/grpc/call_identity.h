// Who makes a gRPC call. Any thread.
#pragma once

#include <grpcpp/server_context.h>

#include "node/server/access/client_identity.h"
#include "node/shards/door.h"

namespace henge {

// Refers to `context`.
ClientProof ProofOf(const grpc::CallbackServerContext& context);

// Ends a single call with the reason if the client may not make it. Null: it may, and the call goes on.
grpc::ServerUnaryReactor* RefuseCall(const Door& door, grpc::CallbackServerContext* context, const Need& need);

}  // namespace henge
