// A Redis primary with replicas on this machine. Each node is a redis-server and a Sentinel.
//
// Sentinel announces one address for each server, so each pair of nodes can't have its own proxy. Instead, each node
// connects from its own loopback address, and the proxy in front of each server applies faults by source address. A
// client counts as running on the machine of one node: it asks that node's Sentinel for the primary, and suffers that
// node's network faults.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/chaos/cluster/cluster.h"

namespace henge::chaos {

struct RedisClusterOptions {
  int nodes = 5;
  int primary = 0;
  std::vector<std::string> settings;  // further lines of redis.conf
};

class RedisCluster final : public Cluster {
 public:
  explicit RedisCluster(RedisClusterOptions options) : options_(std::move(options)) {}

  absl::Status Start() override;
  absl::Status Strike(const Nodes& nodes, Blow blow) override;
  absl::Status SetLinks(const Nodes& from, const Nodes& to, const LinkRule& rule) override;
  absl::Status Heal() override;
  absl::Status AwaitRest(std::chrono::seconds time) override;

  Nodes members() const override { return FirstNodes(options_.nodes); }
  std::string ClientAddress(int /*node*/) const override { return ""; }
  RespRoute RespPort(int node) const override { return {nodes_[node][kServer].address}; }
  absl::StatusOr<RespRoute> RespPortForWrites(int node) const override;
  Settings settings() const override;

 private:
  enum Role : uint8_t { kServer, kSentinel };
  struct Process {
    std::string name;
    std::string address;
    std::unique_ptr<TcpProxy> proxy;
  };

  std::vector<std::string> ChosenSettings(Role role) const;
  absl::Status Configure(int node, Role role);
  // Returns "" if the servers are one primary with replicas that have all its data. Otherwise returns a text that says
  // why they are not.
  std::string Unsettled() const;

  const RedisClusterOptions options_;
  std::string program_;
  std::string version_;
  std::vector<std::array<Process, 2>> nodes_;  // by Role
};

}  // namespace henge::chaos
