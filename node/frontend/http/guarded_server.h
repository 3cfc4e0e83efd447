// The library's HTTP server, with bounds on the time and the memory that a client may take.
//
// Anybody who reaches the port may send anything. While many threads wait for slow clients, each further wait ends the
// connection that has kept its thread waiting longest. So slow clients keep nobody out, whatever their addresses.
//
// Owned by AdminHttp. The threads of the server's task queue call it; each connection serves one request.
#pragma once

#include <httplib.h>

#include <chrono>
#include <cstddef>
#include <deque>
#include <mutex>

#include "build_choices.h"

namespace henge {

class GuardedServer final : public httplib::Server {
 public:
  // So many threads wait for clients at once. The task queue has more.
  explicit GuardedServer(size_t waiting_max);

  // From now on no thread waits for a client. Any thread.
  void EndWaits();

 private:
#if HENGE_GUARDED_HTTP  // otherwise only the library's own timeouts; see cmake/HengeInternals.cmake
  class Connection;

  bool process_and_close_socket(socket_t fd) override;
  // Until the client of `fd` has sent something (POLLIN) or taken something (POLLOUT). False: it was too slow.
  bool Await(int fd, short events, std::chrono::steady_clock::time_point until);

  const size_t waiting_max_;
  std::mutex mutex_;
  // Protected by mutex_:
  std::deque<int> waiting_;  // connections that keep a thread waiting, the longest wait first
  bool ended_ = false;
#endif
};

}  // namespace henge
