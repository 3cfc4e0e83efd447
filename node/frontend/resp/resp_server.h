// The Redis port of a node: a thread for each shard, among which it deals the connections of a Listener.
//
// Owned by the process's set-up code, whose thread calls all methods. It is made before the node's loops start, closed
// while they run, and destroyed after they have stopped.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "node/frontend/resp/port_context.h"
#include "node/server/listeners/listener.h"

namespace henge {

class RespWorker;

class RespServer {
 public:
  RespServer(RespOptions options, std::unique_ptr<Listener> listener, Node& node, Clock& clock, UnreadReplies& unread);
  ~RespServer();
  RespServer(const RespServer&) = delete;
  RespServer& operator=(const RespServer&) = delete;

  absl::Status Start();
  // For after Node::Drain(): sends the replies that wait, for a moment, and closes all connections. Idempotent.
  void Close();
  // Any thread.
  void AddFigures(FigureList* sum) const;

 private:
  PortContext port_;
  std::vector<std::unique_ptr<RespWorker>> workers_;
  const std::unique_ptr<Listener> listener_;
};

}  // namespace henge
