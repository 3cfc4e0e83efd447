// A network of proxies, one for each ordered pair of nodes, so that its owner can cut any link, in one direction or
// both.
//
// Thread-safe. Node `a` sends to node `b` on two connections: calls on the one that `a` dialled, and answers on
// the one that `b` dialled.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/chaos/network/tcp_proxy.h"

namespace henge::chaos {

class ProxyMesh {
 public:
  // Node `i` serves its peers at `addresses[i]`.
  static absl::StatusOr<ProxyMesh> Open(const std::vector<std::string>& addresses);

  // Where `from` dials `to`.
  const std::string& address(int from, int to) const { return links_.at({from, to})->address(); }
  TcpProxy& link(int from, int to) { return *links_.at({from, to}); }

  // Sets the rule for what `from` sends to `to`.
  void SetRule(int from, int to, const LinkRule& rule);
  // Cuts all links between the two sides.
  void Part(const std::vector<int>& one, const std::vector<int>& other);
  void Heal();

 private:
  std::map<std::pair<int, int>, std::unique_ptr<TcpProxy>> links_;
};

}  // namespace henge::chaos
