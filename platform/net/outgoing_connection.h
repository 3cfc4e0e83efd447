// The steps of dialling HOST:PORT by TCP, for a caller that owns its sockets. Any thread.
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

// The address of a host that is given as a number; empty for a name. It never blocks.
std::vector<SocketAddress> NumericAddressOf(const std::string& address);
// The addresses of any host; empty if its name leads nowhere. Blocks on the resolver.
std::vector<SocketAddress> LookUpAddresses(const std::string& address);

// A socket that doesn't block, and whose first read or write tells whether it has connected. Invalid, with errno, if
// the attempt has failed at once.
FileDescriptor BeginConnect(const SocketAddress& address);

}  // namespace henge
