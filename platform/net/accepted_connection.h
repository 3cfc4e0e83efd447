// A connection that a port has accepted, and that its protocol doesn't have yet. A plain value.
#pragma once

#include <poll.h>

#include "platform/os/file_descriptor.h"

namespace henge {

struct AcceptedConnection {
  FileDescriptor connection;
  int socket = -1;  // that accepted it

  // Whether the client has given up while it waited for its turn.
  bool HasLeft() const {
    pollfd state{connection.get(), POLLRDHUP, 0};
    return poll(&state, 1, 0) > 0;
  }
};

}  // namespace henge
