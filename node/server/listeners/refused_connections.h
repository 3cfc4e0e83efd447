// Connections for which a port has no room. Each is told so and closed.
//
// The port's protocol gives the answer, so clients in every language show the reason. A connection that sends no
// request is closed after a moment.
//
// A port that encrypts answers with TLS's alert "internal error" instead. A handshake, after which it could give the
// reason, would cost what the limit is there to save.
//
// Owned by one thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "node/server/listeners/port_protocol.h"
#include "platform/os/file_descriptor.h"

namespace henge {

class RefusedConnections {
 public:
  // How many are kept for a moment. Further ones wait in the system's queue, which slows down clients that dial at once
  // again.
  static constexpr size_t kCountMax = 16;

  explicit RefusedConnections(bool encrypted) : encrypted_(encrypted) {}

  size_t count() const { return connections_.size(); }
  // Takes a connection that doesn't block. `why`, as for PortProtocol::Refusal(), outlives this object.
  void Add(const PortProtocol& protocol, FileDescriptor connection, std::string_view why, MonotonicTime now);
  // To be called every few milliseconds: answers what has come, and closes what is done.
  void Serve(const PortProtocol& protocol, MonotonicTime now);

 private:
  struct Connection {
    FileDescriptor fd;
    std::string_view why;
    MonotonicTime until;
    std::string received;
  };

  // Whether it is done.
  bool ServeOne(const PortProtocol& protocol, Connection& connection, MonotonicTime now) const;

  const bool encrypted_;
  std::vector<Connection> connections_;
};

}  // namespace henge
