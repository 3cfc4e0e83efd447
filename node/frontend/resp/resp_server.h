// The Redis port of a node.
//
// The process's startup code owns it. Its threads and lifetime are those of a PortServer.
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

  // Adds a listener besides the plain one. Must be called before Start(). Does nothing if `listener` is null.
  void AddPort(PortRole role, std::unique_ptr<Listener> listener);
  absl::Status Start() { return sockets_.Start(); }
  // Begins a shutdown: blocking commands such as BLPOP get no more elements, and the caller sleeps briefly while other
  // commands are still served. A client that has just popped a job from a queue can thus still record that. Call it
  // before Node::Drain(). Returns the time slept, at most half of `timeout`.
  Duration WindDown(Duration timeout);
  void Close() { sockets_.Close(); }
  // Adds the port's metrics to `sum`. Any thread may call it.
  void AddFigures(FigureList* sum) const;

 private:
  PortContext port_;
  PortServer sockets_;
  MemberPort for_members_{port_, sockets_.host()};
};

}  // namespace henge
