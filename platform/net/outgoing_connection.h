// Resolves and dials HOST:PORT by TCP, for callers that manage their own sockets. Any thread may call these functions.
#pragma once

#include <sys/socket.h>

#include <string>
#include <vector>

#include "platform/os/file_descriptor.h"

namespace henge {

struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t size = 0;
};

// Parses an address whose host is numeric. Returns an empty list for a host name. Never blocks.
std::vector<SocketAddress> NumericAddressOf(const std::string& address);
// Resolves any address, and blocks on the resolver. Returns an empty list if the name can't be resolved.
std::vector<SocketAddress> LookUpAddresses(const std::string& address);

// Starts a non-blocking connect. The socket's first read or write tells whether it succeeded. If the attempt fails at
// once, returns an invalid descriptor and sets errno.
FileDescriptor BeginConnect(const SocketAddress& address);

}  // namespace henge
