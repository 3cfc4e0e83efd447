// The Redis port of a node.
//
// Owned by the process's set-up code, as a PortServer is.
#pragma once

#include <memory>

#include "node/frontend/resp/member_port.h"
#include "node/frontend/resp/port_context.h"
#include "node/frontend/sockets/port_server.h"

namespace henge {

class RespServer {
 public:
  RespServer(RespOptions options, std::unique_ptr<Listener> listener, Node& node, Clock& clock, UnreadReplies& unread,
             const SocketThreads& threads);

  // Adds a listener beside the plain one, before Start(). It does nothing if `listener` is null.
  void AddPort(PortRole role, std::unique_ptr<Listener> listener);
  absl::Status Start() { return sockets_.Start(); }
  // For before Node::Drain(): hands no more elements to blocking commands, and serves all others for a moment. So a
  // worker can record the job that it has just taken. Returns how long that took, at most half of `patience`.
  Duration WindDown(Duration patience);
  void Close() { sockets_.Close(); }
  // Any thread.
  void AddFigures(FigureList* sum) const;

 private:
  PortContext port_;
  PortServer sockets_;
  MemberPort for_members_{port_, sockets_.host()};
};

}  // namespace henge
