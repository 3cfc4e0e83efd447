// A PortServer runs the Redis or Memcached port of a node. It distributes its Listeners' connections among the shards'
// loops.
//
// The process's startup code owns it and calls its methods on one thread. It is created before the node's loops start,
// closed while they run, and destroyed after they and the Handshaker have stopped.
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

  // Adds a listener on another address. Must be called before Start().
  void Add(std::unique_ptr<Listener> listener) { listeners_.push_back(std::move(listener)); }
  absl::Status Start();
  // Closes all connections, after a short wait for queued replies to be sent. Call it after Node::Drain(). Idempotent.
  void Close();
  // Adds the listeners' metrics to `sum`. Any thread may call it.
  void AddFigures(FigureList* sum) const;
  // Returns a host whose Visit() and VisitAll() reach the sessions of all loops.
  SessionHost& host();

 private:
  SocketPort port_;
  Handshaker& handshaker_;
  bool open_ = false;
  std::vector<std::unique_ptr<PortWorker>> workers_;
  // The last connection id assigned. It is atomic because each listener has its own thread.
  std::atomic<uint64_t> last_id_ = port_.id_base;
  std::vector<std::unique_ptr<Listener>> listeners_;
};

}  // namespace henge
