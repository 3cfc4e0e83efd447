// The socket address for a HOST:PORT that the harness has chosen itself.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>

#include <string>

#include "core/base/check.h"

namespace henge::chaos {

// `address` has an IPv4 address in digits.
inline sockaddr_in ToSocketAddress(const std::string& address) {
  const size_t colon = address.rfind(':');
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(static_cast<uint16_t>(std::stoi(address.substr(colon + 1))));
  HENGE_CHECK(inet_pton(AF_INET, address.substr(0, colon).c_str(), &to.sin_addr) == 1);
  return to;
}

}  // namespace henge::chaos
