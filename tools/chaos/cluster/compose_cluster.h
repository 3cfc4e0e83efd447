// The nodes of deploy/docker-compose.yml, driven by the command docker. It neither makes nor removes them, and leaves
// their volumes alone. They must carry the label that HENGE_CHAOS=yes gives them.
//
// A link is cut by a blackhole route in the sender's network namespace. Clients reach each node through a proxy on
// 127.0.0.1, which its certificate names, and which stays if the container gets another address.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/chaos/cluster/cluster.h"

namespace henge::chaos {

class ComposeCluster final : public Cluster {
 public:
  explicit ComposeCluster(std::string project) : project_(std::move(project)) {}

  absl::Status Start() override;
  absl::Status Strike(const Nodes& nodes, Blow blow) override;
  absl::Status SetLinks(const Nodes& from, const Nodes& to, const LinkRule& rule) override;
  absl::Status Heal() override;

  Nodes members() const override { return FirstNodes(static_cast<int>(containers_.size())); }
  std::string ClientAddress(int node) const override { return containers_[node].client_port->address(); }
  RespRoute RespPort(int node) const override {
    return {.address = containers_[node].resp_port->address(), .tls = tls_};
  }
  bool is_routable() const override { return false; }
  Settings settings() const override { return {{"cluster", "the Compose project " + project_}}; }

 private:
  struct Container {
    std::string id;
    std::string host;
    std::unique_ptr<TcpProxy> client_port;
    std::unique_ptr<TcpProxy> resp_port;
  };

  absl::Status FindContainers();
  // Points the proxies at the containers' present addresses, and waits until all nodes serve.
  absl::Status AwaitServing();
  // Runs the shell command `fault`, once `remedy` is sure to run at the heal or at the end of this process.
  absl::Status Inflict(const std::string& fault, const std::string& remedy);
  absl::Status ArrangeCleanUp();

  const std::string project_;
  std::vector<Container> containers_;
  std::string remedies_;
};

}  // namespace henge::chaos
