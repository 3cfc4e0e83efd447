// The clients' side of a node: serves henge.v1.Kv.
//
// Thread-safe; owned by the process's set-up code, outlives the grpc::Server that serves it.
#pragma once

#include <memory>
#include <vector>

#include <grpcpp/server_builder.h>
#include <grpcpp/server_context.h>

#include "absl/status/statusor.h"
#include "core/base/figures.h"
#include "node/frontend/common/open_sessions.h"
#include "node/frontend/grpc/call_identity.h"
#include "node/frontend/grpc/client_edge.h"
#include "node/server/listeners/unread_replies.h"
#include "node/shards/node.h"

namespace henge {

// Limits for the requests of one stream that are in flight. Requests beyond them are answered RESOURCE_EXHAUSTED.
struct SessionLimits {
  int64_t calls_max = 16384;
  int64_t bytes_max = int64_t{64} << 20;
  ReplyStreamLimits stream;
};

struct ClientFigures : FigureSet {
  SharedCounter received{this, "henge_client_received_bytes_total",
                         "Bytes of requests from clients, without HTTP/2 and TLS."};
  SharedCounter refused{this, "henge_requests_refused_early_total",
                        "Requests answered with an error before a shard saw them, such as those above a limit."};
};

class ClientServer {
 public:
  // `unread` is that of the node: all front ends share its bound.
  ClientServer(Node& node, SessionLimits limits, UnreadReplies& unread);
  ~ClientServer();
  ClientServer(const ClientServer&) = delete;
  ClientServer& operator=(const ClientServer&) = delete;

  void Register(grpc::ServerBuilder* builder);
  // Any thread.
  void AddFigures(FigureList* sum) const;

  // Ends the sessions once their replies are written; later ones are refused.
  void Close();

 private:
  class Service;
  class Session;

  // FAILED_PRECONDITION if the caller names another cluster than this node's (cluster_header.h).
  absl::Status CheckCaller(const grpc::CallbackServerContext& context) const;
  // For a single call: checks the caller, then asks the door.
  absl::StatusOr<Visit> Enter(const grpc::CallbackServerContext& context, const Caller& caller) const;

  Node& node_;
  const SessionLimits limits_;
  ClientFigures figures_;
  UnreadReplies& unread_;
  std::vector<std::unique_ptr<ClientEdge>> edges_;
  std::unique_ptr<Service> service_;
  OpenSessions<Session> sessions_;
};

}  // namespace henge
