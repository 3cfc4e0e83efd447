#include "platform/net/outgoing_connection.h"

#include <netdb.h>

#include <cerrno>
#include <cstring>

#include "platform/net/host_port.h"

namespace henge {
namespace {

std::vector<SocketAddress> AddressesToDial(const std::string& address, int flags) {
  const HostPort parts = SplitHostPort(address);
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags | AI_NUMERICSERV;
  addrinfo* list = nullptr;
  if (getaddrinfo(parts.host.c_str(), parts.port.c_str(), &hints, &list) != 0) return {};
  std::vector<SocketAddress> addresses;
  for (const addrinfo* at = list; at != nullptr; at = at->ai_next) {
    SocketAddress& found = addresses.emplace_back();
    std::memcpy(&found.storage, at->ai_addr, at->ai_addrlen);
    found.size = at->ai_addrlen;
  }
  freeaddrinfo(list);
  return addresses;
}

}  // namespace

std::vector<SocketAddress> NumericAddressOf(const std::string& address) {
  return AddressesToDial(address, AI_NUMERICHOST);
}

std::vector<SocketAddress> LookUpAddresses(const std::string& address) { return AddressesToDial(address, 0); }

FileDescriptor BeginConnect(const SocketAddress& address) {
  FileDescriptor connection(socket(address.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!connection.valid()) return connection;
  const int result = connect(connection.get(), reinterpret_cast<const sockaddr*>(&address.storage), address.size);
  if (result != 0 && errno != EINPROGRESS) return {};
  return connection;
}

}  // namespace henge
