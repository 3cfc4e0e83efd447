// The nodes of deploy/docker-compose.yml, driven through the docker command. The class neither creates nor removes the
// containers, and leaves their volumes alone. The containers must have been created with HENGE_CHAOS=yes, which gives
// them the label that permits faults.
//
// A blackhole route in the sender's network namespace blocks a link. Clients reach each node through a proxy on
// 127.0.0.1. The node's certificate names that address, and the proxy stays when the container gets another address.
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
  // Runs the shell command `fault`. Before that, it registers the shell command `remedy`, which undoes the fault, to
  // run in Heal() or when this process ends.
  absl::Status Inflict(const std::string& fault, const std::string& remedy);
  absl::Status ArrangeCleanUp();

  const std::string project_;
  std::vector<Container> containers_;
  std::string remedies_;
};

}  // namespace henge::chaos
