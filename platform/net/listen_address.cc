#include "platform/net/listen_address.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "platform/net/host_port.h"

namespace henge {
namespace {

using AddressList = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

// Addresses of the ranges for documentation: a route to one of them is the default route. No packet is sent.
constexpr char kFarIpv4[] = "192.0.2.1";
constexpr char kFarIpv6[] = "2001:db8::1";

// Empty if the name leads nowhere; `*error` is then of getaddrinfo().
AddressList ResolveHost(const std::string& host, const std::string& port, int* error) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
  addrinfo* list = nullptr;
  *error = getaddrinfo(host.c_str(), port.c_str(), &hints, &list);
  return {*error == 0 ? list : nullptr, &freeaddrinfo};
}

// Whether DNS may ever know `host`. A wrong IP address, such as 10.0.0.256, is no name: no last part of a name has only
// digits.
bool MayBeName(const std::string& host) {
  const std::string last = host.substr(host.rfind('.') + 1);
  return host.find(':') == std::string::npos && last.find_first_not_of("0123456789") != std::string::npos;
}

absl::Status UnknownHost(const std::string& address, int error) {
  const bool may_come = MayBeName(SplitHostPort(address).host);
  return absl::Status(may_come ? absl::StatusCode::kNotFound : absl::StatusCode::kInvalidArgument,
                      absl::StrCat("can't listen on ", address, ": ", gai_strerror(error),
                                   ". Give a host name or address of this machine"));
}

void SetPort(int port, sockaddr* address) {
  const auto network_order = htons(static_cast<uint16_t>(port));
  if (address->sa_family == AF_INET6) {
    reinterpret_cast<sockaddr_in6*>(address)->sin6_port = network_order;
  } else {
    reinterpret_cast<sockaddr_in*>(address)->sin_port = network_order;
  }
}

// The address without its port; empty for another family.
std::string HostText(const sockaddr* address) {
  char text[INET6_ADDRSTRLEN] = "";
  if (address->sa_family == AF_INET) {
    inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(address)->sin_addr, text, sizeof(text));
  } else if (address->sa_family == AF_INET6) {
    inet_ntop(AF_INET6, &reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr, text, sizeof(text));
  }
  return text;
}

int PortOf(int socket) {
  sockaddr_storage bound{};
  socklen_t length = sizeof(bound);
  if (getsockname(socket, reinterpret_cast<sockaddr*>(&bound), &length) != 0) return 0;
  return ntohs(bound.ss_family == AF_INET6 ? reinterpret_cast<sockaddr_in6*>(&bound)->sin6_port
                                           : reinterpret_cast<sockaddr_in*>(&bound)->sin_port);
}

// Whether the descriptor is a connection that was accepted on `port`. A socket that listens has no peer.
bool WasAcceptedOn(int port, int descriptor) {
  sockaddr_storage peer{};
  socklen_t length = sizeof(peer);
  return PortOf(descriptor) == port && getpeername(descriptor, reinterpret_cast<sockaddr*>(&peer), &length) == 0;
}

// A bound socket, or the error that the system gave.
std::pair<FileDescriptor, int> BindSocket(const addrinfo& at) {
  FileDescriptor fd(socket(at.ai_family, at.ai_socktype | SOCK_CLOEXEC | SOCK_NONBLOCK, at.ai_protocol));
  if (!fd.valid()) return {FileDescriptor(), errno};
  const int on = 1;
  setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  if (at.ai_family == AF_INET6) {
    // [::] takes IPv4 too, whatever the system's default is.
    const int off = 0;
    setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
  }
  if (bind(fd.get(), at.ai_addr, at.ai_addrlen) != 0) return {FileDescriptor(), errno};
  return {std::move(fd), 0};
}

// The source address of a packet to `far`; empty without a route to it.
std::string AddressTowards(int family, const char* far) {
  sockaddr_storage to{};
  to.ss_family = static_cast<sa_family_t>(family);
  SetPort(9, reinterpret_cast<sockaddr*>(&to));
  void* const host = family == AF_INET ? static_cast<void*>(&reinterpret_cast<sockaddr_in*>(&to)->sin_addr)
                                       : static_cast<void*>(&reinterpret_cast<sockaddr_in6*>(&to)->sin6_addr);
  inet_pton(family, far, host);
  const FileDescriptor fd(socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  if (!fd.valid() || connect(fd.get(), reinterpret_cast<sockaddr*>(&to), size) != 0) return "";
  sockaddr_storage from{};
  socklen_t length = sizeof(from);
  if (getsockname(fd.get(), reinterpret_cast<sockaddr*>(&from), &length) != 0) return "";
  return HostText(reinterpret_cast<sockaddr*>(&from));
}

// The first address of an interface that is up and not loopback; empty if there is none.
std::string AnyInterfaceAddress() {
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return "";
  const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owner(list, &freeifaddrs);
  for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next) {
    const bool usable = (at->ifa_flags & IFF_UP) != 0 && (at->ifa_flags & IFF_LOOPBACK) == 0;
    if (usable && at->ifa_addr != nullptr && at->ifa_addr->sa_family == AF_INET) return HostText(at->ifa_addr);
  }
  return "";
}

std::string OwnHost() {
  for (const auto& [family, far] : {std::pair(AF_INET, kFarIpv4), std::pair(AF_INET6, kFarIpv6)}) {
    if (std::string host = AddressTowards(family, far); !host.empty()) return host;
  }
  const std::string host = AnyInterfaceAddress();
  return host.empty() ? "127.0.0.1" : host;
}

bool IsLoopback(const sockaddr* address) {
  if (address->sa_family == AF_INET6) {
    return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr);
  }
  return ntohl(reinterpret_cast<const sockaddr_in*>(address)->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
}

// Whether `address` leads nowhere but to loopback addresses; `*example` is then one of them.
bool LeadsToLoopback(const std::string& address, std::string* example) {
  int error = 0;
  const AddressList list = ResolveHost(SplitHostPort(address).host, "0", &error);
  for (const addrinfo* at = list.get(); at != nullptr; at = at->ai_next) {
    if (!IsLoopback(at->ai_addr)) return false;
    *example = HostText(at->ai_addr);
  }
  return list != nullptr;
}

// A name that leads nowhere yet belongs to another machine: this one's own name is known.
bool IsOnThisMachine(const std::string& address) {
  int error = 0;
  const AddressList list = ResolveHost(SplitHostPort(address).host, "0", &error);
  for (const addrinfo* at = list.get(); at != nullptr; at = at->ai_next) {
    if (BindSocket(*at).first.valid()) return true;
  }
  return false;
}

}  // namespace

bool IsOnlyLocal(const std::string& address) {
  std::string example;
  return LeadsToLoopback(address, &example);
}

absl::Status ListenFailure(const std::string& address, int error) {
  const std::string what = absl::StrCat("can't listen on ", address, ": ", std::strerror(error));
  switch (error) {
    case EADDRINUSE:
      return absl::UnavailableError(
          absl::StrCat(what,
                       ". Another process listens there (perhaps this node already runs): stop it, or give another "
                       "port"));
    case EACCES:
      return absl::PermissionDeniedError(
          absl::StrCat(what, ". Give a port from 1024 up, or the right to use this one"));
    case EADDRNOTAVAIL:
      return absl::InvalidArgumentError(absl::StrCat(what, ". The host is not an address of this machine"));
    default:
      return absl::UnavailableError(what);
  }
}

absl::Status CheckHostIsKnown(const std::string& address) {
  int error = 0;
  if (ResolveHost(SplitHostPort(address).host, "0", &error) != nullptr) return absl::OkStatus();
  return UnknownHost(address, error);
}

absl::StatusOr<BoundAddress> BindAddress(const std::string& address) {
  const HostPort parts = SplitHostPort(address);
  int error = 0;
  const AddressList list = ResolveHost(parts.host, parts.port, &error);
  if (list == nullptr) return UnknownHost(address, error);
  BoundAddress bound{.address = address, .sockets = {}};
  int port = 0;  // of the first socket, for all others
  for (const addrinfo* at = list.get(); at != nullptr; at = at->ai_next) {
    if (port != 0) SetPort(port, at->ai_addr);
    auto [socket, refused] = BindSocket(*at);
    if (socket.valid()) {
      if (port == 0) port = PortOf(socket.get());
      bound.sockets.push_back(std::move(socket));
      continue;
    }
    // A name may have an IPv6 address that this machine doesn't use.
    if (refused != EADDRNOTAVAIL && refused != EAFNOSUPPORT) return ListenFailure(address, refused);
    error = refused;
  }
  if (bound.sockets.empty()) return ListenFailure(address, error);
  bound.address = absl::StrCat(address.substr(0, address.rfind(':')), ":", port);
  return bound;
}

uint64_t CountConnectionsTo(const std::string& address) {
  int port = 0;
  if (!absl::SimpleAtoi(SplitHostPort(address).port, &port)) return 0;
  uint64_t count = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator file("/proc/self/fd", error), end; file != end; file.increment(error)) {
    int descriptor = -1;
    if (absl::SimpleAtoi(file->path().filename().native(), &descriptor) && WasAcceptedOn(port, descriptor)) ++count;
  }
  return count;
}

std::string ReachableAddress(const std::string& address) {
  const HostPort parts = SplitHostPort(address);
  if (!IsWildcardHost(parts.host)) return address;
  return JoinHostPort(OwnHost(), parts.port);
}

absl::Status CheckOthersCanReach(const std::vector<InitialMember>& members, const std::string& name,
                                 const std::string& client_listen, const std::string& peer_listen) {
  const auto self =
      std::find_if(members.begin(), members.end(), [&name](const InitialMember& m) { return m.name == name; });
  if (self == members.end()) return absl::OkStatus();
  // An operator who sets a listener's address has decided who can reach it.
  std::string local;
  std::string loopback;
  if (peer_listen == self->peer_address && LeadsToLoopback(self->peer_address, &loopback)) {
    local = self->peer_address;
  } else if (client_listen == self->client_address && LeadsToLoopback(self->client_address, &loopback)) {
    local = self->client_address;
  }
  if (local.empty()) return absl::OkStatus();
  for (const InitialMember& member : members) {
    if (IsOnThisMachine(member.peer_address)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("this node's address ", local, " leads to ", loopback, " on this machine, where ", member.name,
                     " on another machine can't reach it. Set client_listen and peer_listen, for example to 0.0.0.0:",
                     SplitHostPort(self->client_address).port, " and 0.0.0.0:", SplitHostPort(self->peer_address).port,
                     ", or let the name lead to this machine's own address (/etc/hosts)"));
  }
  return absl::OkStatus();
}

}  // namespace henge
