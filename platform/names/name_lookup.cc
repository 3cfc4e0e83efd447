#include "platform/names/name_lookup.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace henge {
namespace {

absl::Status LookupError(int error) {
  if (error == EAI_NONAME) return absl::UnavailableError("the name of the host is not known");
  if (error == EAI_NODATA) return absl::UnavailableError("the name of the host has no address");
  return absl::UnavailableError("the name of the host can't be looked up now");
}

absl::StatusOr<std::string> FindTarget(const std::string& address, int flags) {
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos) return absl::UnavailableError("the address has no port");
  std::string host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags | AI_NUMERICSERV;
  addrinfo* list = nullptr;
  const int error = getaddrinfo(host.c_str(), address.substr(colon + 1).c_str(), &hints, &list);
  if (error != 0) return LookupError(error);
  std::vector<sockaddr_storage> addresses;
  for (const addrinfo* at = list; at != nullptr; at = at->ai_next) {
    std::memcpy(&addresses.emplace_back(), at->ai_addr, at->ai_addrlen);
  }
  freeaddrinfo(list);
  return GrpcTargetOf(addresses);
}

// A target has one family, so among IPv6 addresses an IPv4 address takes its mapped form.
std::string PartOfTarget(const sockaddr_storage& address, bool among_ipv6) {
  std::array<char, INET6_ADDRSTRLEN> host{};
  if (address.ss_family == AF_INET) {
    sockaddr_in ipv4{};
    std::memcpy(&ipv4, &address, sizeof(ipv4));
    inet_ntop(AF_INET, &ipv4.sin_addr, host.data(), host.size());
    return absl::StrCat(among_ipv6 ? "[::ffff:" : "", host.data(), among_ipv6 ? "]:" : ":", ntohs(ipv4.sin_port));
  }
  sockaddr_in6 ipv6{};
  std::memcpy(&ipv6, &address, sizeof(ipv6));
  inet_ntop(AF_INET6, &ipv6.sin6_addr, host.data(), host.size());
  const std::string zone = ipv6.sin6_scope_id == 0 ? "" : absl::StrCat("%25", ipv6.sin6_scope_id);
  return absl::StrCat("[", host.data(), zone, "]:", ntohs(ipv6.sin6_port));
}

}  // namespace

NameLookup::NameLookup(const std::string& address) {
  const auto result = std::make_shared<std::promise<absl::StatusOr<std::string>>>();
  result_ = result->get_future().share();
  if (absl::StatusOr<std::string> numeric = FindTarget(address, AI_NUMERICHOST); numeric.ok()) {
    result->set_value(std::move(numeric));
    return;
  }
  try {
    std::thread([result, address] { result->set_value(FindTarget(address, 0)); }).detach();
  } catch (const std::system_error&) {
    result->set_value(LookupError(EAI_AGAIN));  // The system can't start a thread.
  }
}

bool NameLookup::Await(std::chrono::steady_clock::duration time) const {
  return result_.wait_for(time) == std::future_status::ready;
}

absl::StatusOr<std::string> NameLookup::target() const {
  if (!done()) return absl::DeadlineExceededError(kLookupUnfinished);
  return result_.get();
}

std::string GrpcTargetOf(std::span<const sockaddr_storage> addresses) {
  const bool has_ipv6 =
      std::ranges::any_of(addresses, [](const sockaddr_storage& one) { return one.ss_family == AF_INET6; });
  std::vector<std::string> parts;
  parts.reserve(addresses.size());
  for (const sockaddr_storage& one : addresses) parts.push_back(PartOfTarget(one, has_ipv6));
  return absl::StrCat(has_ipv6 ? "ipv6:" : "ipv4:", absl::StrJoin(parts, ","));
}

}  // namespace henge
