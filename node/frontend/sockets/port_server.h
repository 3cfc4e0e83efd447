// A port of a node with a protocol over plain sockets: it deals the connections of its Listeners among the loops of the
// shards.
//
// Owned by the process's set-up code, whose thread calls all methods. It is made before the node's loops start, closed
// while they run, and destroyed after they and the Handshaker have stopped.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "node/frontend/sockets/port_session.h"
#include "node/server/listeners/listener.h"

namespace henge {

class PortWorker;

class PortServer {
 public:
  PortServer(SocketPort port, std::unique_ptr<Listener> listener, const SocketThreads& threads);
  ~PortServer();
  PortServer(const PortServer&) = delete;
  PortServer& operator=(const PortServer&) = delete;

  // A further address of the same port. Before Start().
  void Add(std::unique_ptr<Listener> listener) { listeners_.push_back(std::move(listener)); }
  absl::Status Start();
  // For after Node::Drain(): sends the replies that wait, for a moment, and closes all connections. Idempotent.
  void Close();
  // Any thread.
  void AddFigures(FigureList* sum) const;
  // For visits to the sessions of all loops.
  SessionHost& host();

 private:
  SocketPort port_;
  Handshaker& handshaker_;
  bool open_ = false;
  std::vector<std::unique_ptr<PortWorker>> workers_;
  std::atomic<uint64_t> last_id_ = port_.id_base;  // of the connections; each listener has a thread
  std::vector<std::unique_ptr<Listener>> listeners_;
};

}  // namespace henge
