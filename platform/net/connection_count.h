// Counts the connections of a port by the host of their client.
//
// gRPC owns the accepted sockets, and doesn't tell when it closes one. So this class keeps the cookie of each, a number
// that the system gives to one socket only. If the descriptor has another cookie or none, the connection has ended.
//
// Owned by the thread that accepts. It changes no socket.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace henge {

// The client's IPv4 address, or its IPv6 network of 64 bits, since one machine may use all addresses of that.
std::string ClientHost(const sockaddr_storage& client);

class ConnectionCount {
 public:
  // At most `most` connections of one host; 0: any number.
  explicit ConnectionCount(int most) : most_(most) {}

  // Counts `socket`, which was just accepted from `host`. False if the host has as many connections as it may have;
  // then the socket is not counted. A connection that has ended may count for another second.
  bool Add(int socket, const std::string& host, MonotonicTime now);

 private:
  using Counts = std::map<std::string, int>;
  struct Connection {
    uint64_t cookie = 0;  // 0: none
    Counts::iterator host;
  };

  bool HasRoom(const std::string& host) const;
  void Forget(Connection* connection);
  void ForgetEnded();

  const int most_;
  Counts counts_;                        // of hosts with connections
  std::vector<Connection> connections_;  // by descriptor
  MonotonicTime looks_from_{};           // not earlier for ended connections, since a look takes a while
};

}  // namespace henge
