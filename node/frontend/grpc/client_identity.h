// The identity of the client of one call or one stream: by the token that it brings, else by its certificate.
//
// Owned by the call or the stream; one thread at a time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <grpcpp/server_context.h>

#include "node/shards/door.h"

namespace henge {

class ClientIdentity {
 public:
  ClientIdentity(const grpc::CallbackServerContext& context, std::string_view protocol);
  // A client that has no certificate. `authorization` is the header with its token, or empty.
  ClientIdentity(std::string address, std::string_view protocol, std::string_view authorization);
  ClientIdentity(const ClientIdentity&) = delete;
  ClientIdentity& operator=(const ClientIdentity&) = delete;

  // The client by the newest rules of `door`; without rules, by its certificate alone. Holds until the next call, and
  // as long as this object.
  const Caller& By(const Door& door);

 private:
  std::string address_;
  std::string name_;                  // the common name of the certificate; empty: none
  std::string token_hash_;            // empty: no token
  std::optional<std::string> chain_;  // its certificate, until the door has seen it; none: it doesn't come by gRPC
  std::string lapsed_;
  AccessRulesPtr rules_;  // keeps caller_.principal alive
  Caller caller_;
};

// Ends a single call with the reason if the client may not make it. Null: it may, and the call goes on.
grpc::ServerUnaryReactor* RefuseCall(const Door& door, grpc::CallbackServerContext* context, const Need& need);

}  // namespace henge
