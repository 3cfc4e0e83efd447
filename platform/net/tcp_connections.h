// Looks at and ends TCP connections whose descriptors belong to a library.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace henge {

struct TcpEnd {
  std::string ip;  // 4 or 16 bytes, in the order of the network. An IPv4 address that is mapped to IPv6 has 4
  uint16_t port = 0;

  auto operator<=>(const TcpEnd&) const = default;
};

struct TcpEnds {
  TcpEnd local;
  TcpEnd remote;

  auto operator<=>(const TcpEnds&) const = default;
};

// Those of a descriptor; none if it is no connected TCP socket.
std::optional<TcpEnds> EndsOf(int descriptor);

// HOST:PORT.
std::string TextOfEnd(const TcpEnd& end);
// As gRPC names it, and as EndOfUri() reads it.
std::string UriOfEnd(const TcpEnd& end);

// The end that gRPC calls "ipv4:10.0.0.1:7400" or "ipv6:%5B::1%5D:7400"; none for any other text.
std::optional<TcpEnd> EndOfUri(const std::string& uri);

// All TCP connections of this process, each with a descriptor that it had a moment ago. None if the system doesn't list
// the descriptors.
std::optional<std::map<TcpEnds, int>> OpenConnections();

// The bytes that have come over each connection among `descriptors`, if they are more than `least`.
std::map<TcpEnds, int64_t> BytesReceived(const std::set<int>& descriptors, int64_t least);

// Resets these connections, and drops what they have received. The owner's next read fails, and the owner closes the
// descriptor. Returns the remote host of each connection that a descriptor up to `descriptor_max` still had, as
// ClientHost() names it. Any thread.
std::vector<std::string> CutConnections(const std::set<TcpEnds>& connections, int descriptor_max);

}  // namespace henge
