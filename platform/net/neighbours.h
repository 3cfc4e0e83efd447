// Distinguishes clients on this machine's own network from clients that come through a gateway, such as a NAT or a
// container's published port. Any thread may call these functions.
#pragma once

#include <string_view>

#include "platform/net/tcp_connections.h"

namespace henge {

// Returns true if `remote` is on a directly attached network. `routes` is the text of /proc/net/route. Returns false
// for a gateway, because it forwards other hosts' connections under its own address. Returns true for all loopback and
// IPv6 addresses.
bool IsNeighbour(const TcpEnd& remote, std::string_view routes);

// Applies IsNeighbour() to the other end of `socket`, with the machine's current routes.
bool ComesFromNeighbour(int socket);

}  // namespace henge
