// The Memcached port of a node, for one cache (docs/guide/caches.md).
//
// Owned by the process's set-up code, as a PortServer is.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "node/frontend/memcached/memcached_session.h"
#include "node/frontend/sockets/port_server.h"

namespace henge {

struct MemcachedOptions {
  std::string bucket;
  size_t input_bytes_max = 0;      // of the commands that all connections have sent, and that have no reply yet
  const TlsServer* tls = nullptr;  // null: no encryption
};

class MemcachedServer {
 public:
  MemcachedServer(const MemcachedOptions& options, std::unique_ptr<Listener> listener, Node& node, Clock& clock,
                  UnreadReplies& unread, const SocketThreads& threads);

  absl::Status Start() { return sockets_.Start(); }
  void Close() { sockets_.Close(); }
  // Any thread.
  void AddFigures(FigureList* sum) const;

 private:
  MemcachedPort port_;
  UnreadReplies input_;
  PortServer sockets_;
};

}  // namespace henge
