#include "tools/chaos/network/proxy_mesh.h"

#include "core/base/status_macros.h"

namespace henge::chaos {

absl::StatusOr<ProxyMesh> ProxyMesh::Open(const std::vector<std::string>& addresses) {
  ProxyMesh mesh;
  const int nodes = static_cast<int>(addresses.size());
  for (int from = 0; from < nodes; ++from) {
    for (int to = 0; to < nodes; ++to) {
      if (from == to) continue;
      std::unique_ptr<TcpProxy>& link = mesh.links_[{from, to}];
      HENGE_ASSIGN_OR_RETURN(link, TcpProxy::Open("127.0.0.1:0", addresses[static_cast<size_t>(to)]));
    }
  }
  return mesh;
}

void ProxyMesh::SetRule(int from, int to, const LinkRule& rule) {
  link(from, to).SetRule(LinkWay::kForward, rule);
  link(to, from).SetRule(LinkWay::kBackward, rule);
}

void ProxyMesh::Part(const std::vector<int>& one, const std::vector<int>& other) {
  for (int a : one) {
    for (int b : other) {
      SetRule(a, b, {.cut = true});
      SetRule(b, a, {.cut = true});
    }
  }
}

void ProxyMesh::Heal() {
  for (auto& [pair, link] : links_) link->Heal();
}

}  // namespace henge::chaos
