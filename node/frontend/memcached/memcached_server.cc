#include "node/frontend/memcached/memcached_server.h"

#include <utility>

namespace henge {

MemcachedServer::MemcachedServer(const MemcachedOptions& options, std::unique_ptr<Listener> listener, Node& node,
                                 Clock& clock, UnreadReplies& unread, const SocketThreads& threads)
    : port_{options.bucket, node, clock},
      input_(options.input_bytes_max),
      sockets_({.tls = options.tls,
                .refusal = "ERROR Too many open connections\r\n",
                .node = node,
                .clock = clock,
                .unread = unread,
                .input = input_,
                .metrics = [this](size_t thread) { return SocketMetrics::Of(port_.metrics[thread]); },
                .open =
                    [this](size_t thread, SessionHost& host, ConnectionFacts facts) {
                      return std::make_unique<MemcachedSession>(port_, thread, host, std::move(facts));
                    }},
               std::move(listener), threads) {}

void MemcachedServer::AddFigures(FigureList* sum) const {
  sockets_.AddFigures(sum);
  sum->Add(port_.Sum());
}

}  // namespace henge
