#include "platform/net/tcp_connections.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <filesystem>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "platform/net/connection_count.h"
#include "platform/net/host_port.h"
#include "platform/os/file_descriptor.h"

namespace henge {
namespace {

// `get` is getsockname or getpeername. The family is AF_UNSPEC if it fails.
sockaddr_storage AddressOf(int descriptor, int (*get)(int, sockaddr*, socklen_t*)) {
  sockaddr_storage address{};
  socklen_t size = sizeof(address);
  return get(descriptor, reinterpret_cast<sockaddr*>(&address), &size) == 0 ? address : sockaddr_storage{};
}

std::optional<TcpEnd> EndOf(const sockaddr_storage& address) {
  constexpr size_t kMappedPrefixBytes = sizeof(in6_addr) - sizeof(in_addr);
  if (address.ss_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(address);
    return TcpEnd{std::string(reinterpret_cast<const char*>(&v4.sin_addr), sizeof(in_addr)), ntohs(v4.sin_port)};
  }
  if (address.ss_family != AF_INET6) return std::nullopt;
  const auto& v6 = reinterpret_cast<const sockaddr_in6&>(address);
  const std::string ip(reinterpret_cast<const char*>(&v6.sin6_addr), sizeof(in6_addr));
  return TcpEnd{IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr) ? ip.substr(kMappedPrefixBytes) : ip, ntohs(v6.sin6_port)};
}

}  // namespace

std::optional<TcpEnds> EndsOf(int descriptor) {
  const std::optional<TcpEnd> remote = EndOf(AddressOf(descriptor, getpeername));
  if (!remote.has_value()) return std::nullopt;
  const std::optional<TcpEnd> local = EndOf(AddressOf(descriptor, getsockname));
  if (!local.has_value()) return std::nullopt;
  return TcpEnds{*local, *remote};
}

std::string TextOfEnd(const TcpEnd& end) {
  std::array<char, INET6_ADDRSTRLEN> host{};
  inet_ntop(end.ip.size() == sizeof(in_addr) ? AF_INET : AF_INET6, end.ip.data(), host.data(), host.size());
  return JoinHostPort(host.data(), std::to_string(end.port));
}

std::string UriOfEnd(const TcpEnd& end) {
  return (end.ip.size() == sizeof(in_addr) ? "ipv4:" : "ipv6:") + TextOfEnd(end);
}

std::optional<TcpEnd> EndOfUri(const std::string& uri) {
  const std::string address = uri.substr(uri.find(':') + 1);
  const HostPort parts = SplitHostPort(absl::StrReplaceAll(address, {{"%5B", "["}, {"%5D", "]"}}));
  const std::string host = parts.host.substr(0, parts.host.find('%'));  // without the interface
  uint32_t port = 0;
  if (!absl::SimpleAtoi(parts.port, &port) || port > UINT16_MAX) return std::nullopt;
  sockaddr_storage parsed{};
  if (inet_pton(AF_INET, host.c_str(), &reinterpret_cast<sockaddr_in&>(parsed).sin_addr) == 1) {
    parsed.ss_family = AF_INET;
  } else if (inet_pton(AF_INET6, host.c_str(), &reinterpret_cast<sockaddr_in6&>(parsed).sin6_addr) == 1) {
    parsed.ss_family = AF_INET6;
  }
  std::optional<TcpEnd> end = EndOf(parsed);
  if (end.has_value()) end->port = static_cast<uint16_t>(port);
  return end;
}

std::optional<std::map<TcpEnds, int>> OpenConnections() {
  std::map<TcpEnds, int> connections;
  std::error_code error;
  for (std::filesystem::directory_iterator file("/proc/self/fd", error), end; file != end; file.increment(error)) {
    int descriptor = -1;
    if (!absl::SimpleAtoi(file->path().filename().native(), &descriptor)) continue;
    if (const std::optional<TcpEnds> ends = EndsOf(descriptor); ends.has_value()) connections[*ends] = descriptor;
  }
  if (error) return std::nullopt;
  return connections;
}

std::map<TcpEnds, int64_t> BytesReceived(const std::set<int>& descriptors, int64_t least) {
  std::map<TcpEnds, int64_t> received;
  for (const int descriptor : descriptors) {
    const auto bytes_now = [descriptor] {
      tcp_info info{};
      socklen_t size = sizeof(info);
      const bool told = getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) == 0;
      return told ? static_cast<int64_t>(info.tcpi_bytes_received) : 0;
    };
    const int64_t bytes = bytes_now();
    if (bytes <= least) continue;
    const std::optional<TcpEnds> ends = EndsOf(descriptor);
    // If another connection has got the number meanwhile, the count has begun anew.
    if (ends.has_value() && bytes_now() >= bytes) received[*ends] = bytes;
  }
  return received;
}

std::vector<std::string> CutConnections(const std::set<TcpEnds>& connections, int descriptor_max) {
  std::vector<std::string> hosts;
  for (int descriptor = 0; descriptor <= descriptor_max && hosts.size() < connections.size(); ++descriptor) {
    const std::optional<TcpEnds> ends = EndsOf(descriptor);
    if (!ends.has_value() || !connections.contains(*ends)) continue;
    // The owner may close the descriptor at any moment, and another connection may get its number. A copy stays.
    const FileDescriptor copy(fcntl(descriptor, F_DUPFD_CLOEXEC, 0));
    if (EndsOf(copy.get()) != ends) continue;
    hosts.push_back(ClientHost(AddressOf(copy.get(), getpeername)));
    // connect(2) with this family dissolves the connection. After shutdown() the owner would still read megabytes.
    const sockaddr nowhere{.sa_family = AF_UNSPEC, .sa_data = {}};
    if (connect(copy.get(), &nowhere, sizeof(nowhere)) != 0) shutdown(copy.get(), SHUT_RDWR);
  }
  return hosts;
}

}  // namespace henge
