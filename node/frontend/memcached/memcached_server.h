// The Memcached port of a node, which serves one cache (docs/guide/caches.md).
//
// The process's startup code owns it. Its threads and lifetime are those of a PortServer.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "node/frontend/memcached/memcached_session.h"
#include "node/frontend/sockets/port_server.h"

namespace henge {

struct MemcachedOptions {
  std::string bucket;
  size_t input_bytes_max = 0;      // Bounds the bytes of unanswered commands on all connections together.
  const TlsServer* tls = nullptr;  // null: no encryption
};

class MemcachedServer {
 public:
  MemcachedServer(const MemcachedOptions& options, std::unique_ptr<Listener> listener, Node& node, Clock& clock,
                  UnreadReplies& unread, const SocketThreads& threads);

  absl::Status Start() { return sockets_.Start(); }
  void Close() { sockets_.Close(); }
  // Adds the port's metrics to `sum`. Any thread may call it.
  void AddFigures(FigureList* sum) const;

 private:
  MemcachedPort port_;
  UnreadReplies input_;
  PortServer sockets_;
};

}  // namespace henge
