// henge.v1.Relay and henge.v1.PeerRelay: passes an operator's call on to the member that it is for, and answers the
// calls that other members pass on.
//
// A client gains no right by this. Both nodes check its role by their own files and write their audit logs, and each
// takes out of the reply what it would not show itself. The member trusts its peer only about what the client has
// shown.
//
// Runs on gRPC's threads. Owned by the process's set-up code; outlives the two grpc::Servers that serve it.
#pragma once

#include <cstddef>
#include <memory>

#include <grpcpp/server_builder.h>

#include "node/frontend/grpc/admin_server.h"
#include "node/peer/peer_hub.h"
#include "node/peer/peer_server.h"
#include "node/shards/node.h"

namespace henge {

// The calls that wait for other members may take so much memory. Each counts with its request and a fixed part.
inline constexpr size_t kRelayedBytesMax = size_t{16} << 20;
inline constexpr size_t kRelayedCallBytes = size_t{16} << 10;

class RelayServer {
 public:
  // `checks_certificates`: the client port has authorities for the certificates of clients.
  RelayServer(Node& node, AdminServer& own, PeerHub& peers, const PeerServer& callers, bool checks_certificates);
  ~RelayServer();
  RelayServer(const RelayServer&) = delete;
  RelayServer& operator=(const RelayServer&) = delete;

  void RegisterForClients(grpc::ServerBuilder* clients);
  void RegisterForPeers(grpc::ServerBuilder* peers);

 private:
  class ClientService;
  class PeerService;

  std::unique_ptr<ClientService> for_clients_;
  std::unique_ptr<PeerService> for_peers_;
};

}  // namespace henge
