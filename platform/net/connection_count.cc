#include "platform/net/connection_count.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <iterator>

namespace henge {
namespace {

constexpr Duration kLookAgain = std::chrono::seconds(1);

// 0 if the descriptor is no open socket, or the system has no cookies.
uint64_t CookieOf(int socket) {
  uint64_t cookie = 0;
  socklen_t size = sizeof(cookie);
  return getsockopt(socket, SOL_SOCKET, SO_COOKIE, &cookie, &size) == 0 ? cookie : 0;
}

}  // namespace

std::string ClientHost(const sockaddr_storage& client) {
  char text[INET6_ADDRSTRLEN] = "";
  if (client.ss_family == AF_INET) {
    inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(&client)->sin_addr, text, sizeof(text));
  } else if (client.ss_family == AF_INET6) {
    in6_addr address = reinterpret_cast<const sockaddr_in6*>(&client)->sin6_addr;
    if (IN6_IS_ADDR_V4MAPPED(&address)) {
      inet_ntop(AF_INET, &address.s6_addr[12], text, sizeof(text));
    } else {
      std::fill(std::begin(address.s6_addr) + 8, std::end(address.s6_addr), uint8_t{0});
      inet_ntop(AF_INET6, &address, text, sizeof(text));
    }
  }
  return text;
}

bool ConnectionCount::Add(int socket, const std::string& host, MonotonicTime now) {
  if (most_ == 0) return true;
  const uint64_t cookie = CookieOf(socket);
  if (cookie == 0) return true;
  const auto place = static_cast<size_t>(socket);
  if (place >= connections_.size()) connections_.resize(place + 1);
  // The descriptor is new, so its former connection has ended.
  Forget(&connections_[place]);
  if (!HasRoom(host) && now >= looks_from_) {
    ForgetEnded();
    looks_from_ = now + kLookAgain;
  }
  if (!HasRoom(host)) return false;
  const Counts::iterator count = counts_.try_emplace(host, 0).first;
  ++count->second;
  connections_[place] = {cookie, count};
  return true;
}

bool ConnectionCount::HasRoom(const std::string& host) const {
  const auto count = counts_.find(host);
  return count == counts_.end() || count->second < most_;
}

void ConnectionCount::Forget(Connection* connection) {
  if (connection->cookie == 0) return;
  if (--connection->host->second == 0) counts_.erase(connection->host);
  *connection = {};
}

void ConnectionCount::ForgetEnded() {
  for (size_t i = 0; i < connections_.size(); ++i) {
    const uint64_t cookie = connections_[i].cookie;
    if (cookie != 0 && cookie != CookieOf(static_cast<int>(i))) Forget(&connections_[i]);
  }
}

}  // namespace henge
