// The identity of the client of one call, stream or connection: by the token that it brings, else by its certificate.
//
// Owned by the call, stream or connection; one thread at a time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "node/shards/door.h"

namespace henge {

// What a client has shown to prove who it is.
struct ClientProof {
  std::string address;                    // with a certificate, in the form that EndOfUri() reads
  std::string name = {};                  // the common name of its certificate; empty: none
  std::optional<std::string> chain = {};  // as for Door::CheckCertificate; none: its port has no TLS of ours
  std::optional<std::string_view> authorization = {};  // a token, bare or after "Bearer "
  std::string token_hash = {};  // in place of `authorization`, if another member has passed the call on
};

class ClientIdentity {
 public:
  ClientIdentity(ClientProof proof, std::string_view protocol);
  ClientIdentity(const ClientIdentity&) = delete;
  ClientIdentity& operator=(const ClientIdentity&) = delete;

  // The client by the newest rules of `door`; without rules, by its certificate alone. Holds until the next call, and
  // as long as this object.
  const Caller& By(const Door& door);
  // For protocols whose clients send a token on the open connection. It replaces the certificate and an earlier token.
  void ShowToken(std::string_view token);
  // Empty if the client has shown no token.
  const std::string& token_hash() const { return token_hash_; }

 private:
  std::string address_;
  std::string name_;                  // the common name of the certificate; empty: none
  std::string token_hash_;            // empty: no token
  std::optional<std::string> chain_;  // its certificate, until the door has seen it
  std::string lapsed_;
  AccessRulesPtr rules_;  // keeps caller_.principal alive
  Caller caller_;
};

}  // namespace henge
