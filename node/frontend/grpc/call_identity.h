// Identifies and authorizes the client of a gRPC call. Any thread may call these functions.
#pragma once

#include <cstdint>
#include <string>

#include <grpcpp/server_context.h>

#include "core/model/messages/bucket_sight.h"
#include "node/server/access/client_identity.h"
#include "node/shards/door.h"

namespace henge {

// Returns the client's address, certificate and token, as `context` has them.
ClientProof ProofOf(const grpc::CallbackServerContext& context);

// Finishes a unary call with an error if the client lacks the right `need`. Returns null if the call may proceed.
grpc::ServerUnaryReactor* RefuseCall(const Door& door, grpc::CallbackServerContext* context, const Need& need);

// Returns the buckets of which the client may learn anything.
BucketSight SightOf(const Door& door, const Caller& caller);
BucketSight SightOf(const Door& door, const grpc::CallbackServerContext& context);

// The error for an unknown bucket suggests the nearest name, which may be that of a bucket in which the client has no
// role. These functions take the suggestion out if the node has access rules.
void DropSuggestion(const Door& door, std::string* message);
absl::Status WithoutSuggestion(const Door& door, absl::Status status);
template <class Reply>
void DropSuggestion(const Door& door, Reply* reply) {
  if (reply->code() == static_cast<uint32_t>(absl::StatusCode::kNotFound))
    DropSuggestion(door, reply->mutable_message());
}

}  // namespace henge
