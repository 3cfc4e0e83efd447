// The interface between a Listener and the protocol of its port. The listener accepts, counts and paces connections,
// and the protocol serves them.
//
// The Listener owns its protocol. The accepting thread calls all methods, and none may block.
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

// Abusive connections that the listener has to close. It may also delay new connections from their hosts for a while.
struct Misuse {
  std::set<TcpEnds> connections;
  const char* what;  // The offence, worded to complete "a client at HOST ...".
  Probation::Begins begins;
};

class PortProtocol {
 public:
  virtual ~PortProtocol() = default;

  // Takes over a non-blocking connection. It counts against the listener's limits until its descriptor is closed.
  virtual void Take(AcceptedConnection accepted) = 0;
  // Returns true if the protocol answers a client that has sent whole requests and closed its sending side before
  // Take().
  virtual bool ServesHalfClosed() const { return false; }

  // Returns the bytes to send at once on a connection that exceeds the limits. This method and Refusal() are used only
  // on ports without TLS.
  virtual std::string GreetingOfRefused() const { return ""; }
  // Returns the final bytes for a refused connection that has sent `received`. They tell the client `why`, which has
  // fewer than 127 printable ASCII characters. Unless `last`, it may return nullopt to wait briefly for more input.
  virtual std::optional<std::string> Refusal(std::string_view received, std::string_view why, bool last) const = 0;

  // Returns abusive connections for the listener to close, if the protocol can't close them itself. The listener calls
  // this method no later than the time that next_look() returns.
  virtual std::vector<Misuse> FindMisuse() { return {}; }
  virtual std::optional<MonotonicTime> next_look() const { return std::nullopt; }
};

}  // namespace henge
