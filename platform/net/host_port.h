// Texts of the form HOST:PORT; an IPv6 host stands in brackets.
#pragma once

#include <string>

namespace henge {

struct HostPort {
  std::string host;  // without brackets
  std::string port;  // "0" if there is none
};

HostPort SplitHostPort(const std::string& address);
std::string JoinHostPort(const std::string& host, const std::string& port);

// Whether `host` means all interfaces, such as 0.0.0.0 and ::. One can listen there, but nobody can dial it.
bool IsWildcardHost(const std::string& host);

}  // namespace henge
