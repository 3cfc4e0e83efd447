#include "platform/net/neighbours.h"

#include <netinet/in.h>

#include <cstring>
#include <fstream>
#include <sstream>
#include <string>

namespace henge {

// /proc/net/route prints an address as its four bytes read in host byte order, so the bytes are compared unswapped.
bool IsNeighbour(const TcpEnd& remote, std::string_view routes) {
  uint32_t address = 0;
  if (remote.ip.size() != sizeof(address)) return true;
  std::memcpy(&address, remote.ip.data(), sizeof(address));
  if (static_cast<uint8_t>(remote.ip[0]) == IN_LOOPBACKNET) return true;
  bool on_link = false;
  std::istringstream lines{std::string(routes)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream columns(line);
    std::string unused;
    uint32_t network = 0;
    uint32_t gateway = 0;
    uint32_t mask = 0;
    columns >> unused >> std::hex >> network >> gateway >> unused >> unused >> unused >> unused >> mask;
    if (columns.fail()) continue;
    if (gateway == address) return false;
    on_link = on_link || (gateway == 0 && mask != 0 && (address & mask) == network);
  }
  return on_link;
}

bool ComesFromNeighbour(int socket) {
  const std::optional<TcpEnds> ends = EndsOf(socket);
  if (!ends.has_value()) return true;
  std::ostringstream routes;
  routes << std::ifstream("/proc/net/route").rdbuf();
  return IsNeighbour(ends->remote, routes.str());
}

}  // namespace henge
