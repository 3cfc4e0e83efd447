// Counts what this process sends over TCP. A small write is a segment of its own.
#pragma once

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>

namespace henge {

enum class SocketEnd { kOwnPort, kPeersPort };

// The segments with data that were sent by the sockets of this process with `port` at this end, or at the other.
inline uint32_t SegmentsSent(SocketEnd end, int port) {
  constexpr int kDescriptorsMax = 1024;
  uint32_t sum = 0;
  for (int socket = 0; socket < kDescriptorsMax; ++socket) {
    sockaddr_in6 address{};  // the port has the same place in an IPv4 address
    socklen_t size = sizeof(address);
    auto* out = reinterpret_cast<sockaddr*>(&address);
    const int error = end == SocketEnd::kOwnPort ? getsockname(socket, out, &size) : getpeername(socket, out, &size);
    if (error != 0) continue;
    const bool is_ip = address.sin6_family == AF_INET || address.sin6_family == AF_INET6;
    if (!is_ip || ntohs(address.sin6_port) != port) continue;
    tcp_info info{};
    size = sizeof(info);
    if (getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0) sum += info.tcpi_data_segs_out;
  }
  return sum;
}

}  // namespace henge
