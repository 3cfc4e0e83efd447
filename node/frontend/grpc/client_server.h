// The clients' side of a node: serves henge.v1.Kv.
//
// Thread-safe; owned by the process's set-up code, outlives the grpc::Server that serves it.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include <grpcpp/server_builder.h>
#include <grpcpp/server_context.h>

#include "absl/status/statusor.h"
#include "core/base/figures.h"
#include "node/frontend/grpc/client_edge.h"
#include "node/frontend/grpc/client_identity.h"
#include "node/rpc/unread_replies.h"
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
  // `unread_bytes_max` limits the replies that all clients together have not read.
  ClientServer(Node& node, SessionLimits limits, size_t unread_bytes_max);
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
  absl::StatusOr<Pass> Enter(const grpc::CallbackServerContext& context, const Caller& caller) const;
  // Decodes a request that the caller has the right to make.
  absl::StatusOr<ClientRequest> Take(const Caller& caller, v1::Request* message) const;
  // As Node::Serve, but a large reply waits for room among the unread ones.
  void ServeSingle(Pass pass, ClientRequest request, Coordinator::ReplyFn reply);
  void Dispatch(Pass pass, const std::shared_ptr<Session>& session,
                std::vector<std::vector<ClientEdge::Call>> by_shard);
  bool Add(const std::shared_ptr<Session>& session);
  void Remove(Session* session);

  Node& node_;
  const SessionLimits limits_;
  ClientFigures figures_;
  UnreadReplies unread_;
  std::vector<std::unique_ptr<ClientEdge>> edges_;
  std::unique_ptr<Service> service_;

  std::mutex mutex_;
  // Protected by mutex_:
  std::map<Session*, std::shared_ptr<Session>> sessions_;
  bool closed_ = false;
};

}  // namespace henge
