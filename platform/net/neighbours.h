// Tells the clients on this machine's own network from those that come by way of a gateway, as through a published port
// of a container or a NAT. Any thread.
#pragma once

#include <string_view>

#include "platform/net/tcp_connections.h"

namespace henge {

// `routes` is the text of /proc/net/route. A gateway itself is no neighbour, since it passes connections on under its
// own address. Loopback and IPv6 addresses always are. Pure.
bool IsNeighbour(const TcpEnd& remote, std::string_view routes);

// The same for the other end of a connection, by the present routes.
bool ComesFromNeighbour(int socket);

}  // namespace henge
