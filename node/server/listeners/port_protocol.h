// What a Listener needs from the protocol of its port. The listener accepts, counts and paces connections; the protocol
// serves them.
//
// Owned by the Listener. Its accepting thread calls all methods, and none may block.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "platform/net/accepted_connection.h"
#include "platform/net/probation.h"
#include "platform/net/tcp_connections.h"

namespace henge {

// Connections that the listener has to close. Their hosts may be put on probation.
struct Misuse {
  std::set<TcpEnds> connections;
  const char* what;  // completes "a client at HOST ..."
  Probation::Begins begins;
};

class PortProtocol {
 public:
  virtual ~PortProtocol() = default;

  // Takes a connection that doesn't block. It counts for the limits until its descriptor is closed.
  virtual void Take(AcceptedConnection accepted) = 0;
  // Whether a client that has closed its side before Take() may have sent whole requests, and await their replies.
  virtual bool ServesHalfClosed() const { return false; }

  // What a connection for which there is no room gets at once. Only on a port without TLS, like Refusal().
  virtual std::string GreetingOfRefused() const { return ""; }
  // The last bytes for such a connection, which has sent `received`. They tell the client `why`: less than 127
  // characters of printable ASCII. None, unless `last`: wait a moment for more.
  virtual std::optional<std::string> Refusal(std::string_view received, std::string_view why, bool last) const = 0;

  // For protocols that can't close a connection themselves. Called at next_look() at the latest.
  virtual std::vector<Misuse> FindMisuse() { return {}; }
  virtual std::optional<MonotonicTime> next_look() const { return std::nullopt; }
};

}  // namespace henge
