// The counts of calls and messages on the connections of a server. The thread that accepts reads them.
#pragma once

#include <cstdint>
#include <vector>

#include "platform/net/tcp_connections.h"

namespace henge {

// A call is unfinished until it has got the server's last answer. An open call is so for a while, a cancelled one for
// ever.
struct ConnectionCalls {
  int64_t id = 0;  // no other connection ever has it
  TcpEnds ends;
  int64_t unfinished = 0;
  int64_t open = 0;
  int64_t messages = 0;  // that have come whole
};

// The counts of one server, since its start.
class CallCounts {
 public:
  virtual ~CallCounts() = default;
  // Of all connections, also of those that have ended. It may include calls that the server has answered with an error.
  virtual int64_t Unfinished() = 0;
  // Of the open connections. Takes some ten microseconds for each.
  virtual std::vector<ConnectionCalls> ByConnection() = 0;
};

}  // namespace henge
