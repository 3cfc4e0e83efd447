#include "platform/net/host_port.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include "absl/strings/str_cat.h"

namespace henge {

HostPort SplitHostPort(const std::string& address) {
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos) return {address, "0"};
  std::string host = address.substr(0, colon);
  if (host.size() >= 2 && host.front() == '[' && host.back() == ']') host = host.substr(1, host.size() - 2);
  return {host, address.substr(colon + 1)};
}

std::string JoinHostPort(const std::string& host, const std::string& port) {
  const bool bracketed = host.find(':') != std::string::npos;
  return bracketed ? absl::StrCat("[", host, "]:", port) : absl::StrCat(host, ":", port);
}

bool IsWildcardHost(const std::string& host) {
  in_addr ipv4{};
  if (inet_aton(host.c_str(), &ipv4) != 0) return ipv4.s_addr == INADDR_ANY;  // reads "0" as well
  in6_addr ipv6{};
  if (inet_pton(AF_INET6, host.c_str(), &ipv6) != 1) return false;
  const bool mapped = IN6_IS_ADDR_V4MAPPED(&ipv6) && ipv6.s6_addr32[3] == INADDR_ANY;
  return mapped || IN6_IS_ADDR_UNSPECIFIED(&ipv6);
}

}  // namespace henge
