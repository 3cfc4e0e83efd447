// Servers that the harness may break. Nodes count from 0, also across sites, and are called n1, n2 and so on.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/tls.h"
#include "tools/chaos/cluster/sandbox.h"
#include "tools/chaos/history/history.h"
#include "tools/chaos/network/tcp_proxy.h"
#include "tools/resp/resp_connection.h"

namespace henge::chaos {

inline constexpr int kClusterNodesMax = 16;

using Nodes = std::vector<int>;

std::string NodeName(int node);
// "n1,n2"
std::string NodeNames(Nodes nodes);
// INVALID_ARGUMENT unless each name is one of `known`.
absl::StatusOr<Nodes> ParseNodes(const std::string& names, const Nodes& known);
Nodes FirstNodes(int count);
Nodes Without(Nodes all, const Nodes& some);

enum class Blow : uint8_t { kKill, kShutDown, kPause };

// Where clients find the nodes. Thread-safe once they run.
class Servers {
 public:
  virtual ~Servers() = default;

  virtual Nodes members() const = 0;
  // The members of each site that is not lost. The first one is the home of the shared buckets.
  virtual std::vector<Nodes> sites() const { return {members()}; }
  // For gRPC; empty if the servers are not Henge.
  virtual std::string ClientAddress(int node) const = 0;
  virtual RespRoute RespPort(int node) const = 0;
  // Where a Redis client on the machine of `node` sends its writes now.
  virtual absl::StatusOr<RespRoute> RespPortForWrites(int node) const { return RespPort(node); }
  // False if clients can't reach the addresses that the nodes announce.
  virtual bool is_routable() const { return true; }

  std::vector<std::string> ClientAddresses() const { return ClientAddressesOf(members()); }
  std::vector<std::string> ClientAddressesOf(const Nodes& nodes) const;
  const TlsOptions& tls() const { return tls_; }

 protected:
  TlsOptions tls_;
};

// Owned by a run or a demo, and driven by one thread.
class Cluster : public Servers {
 public:
  // Returns when all nodes serve. No thread starts before this call.
  virtual absl::Status Start() = 0;

  virtual absl::Status Strike(const Nodes& nodes, Blow blow) = 0;
  // For what each node of `from` sends to each one of `to`.
  virtual absl::Status SetLinks(const Nodes& from, const Nodes& to, const LinkRule& rule) = 0;
  // The same in both directions.
  absl::Status SetBothWays(const Nodes& one, const Nodes& other, const LinkRule& rule);
  // Ends all faults, and starts the nodes that are down.
  virtual absl::Status Heal() = 0;
  // Until the servers say that all have all data. No client writes meanwhile.
  virtual absl::Status AwaitRest(std::chrono::seconds time);

  virtual Settings settings() const = 0;
  // The names of a run's buckets begin with it.
  const std::string& bucket_prefix() const { return bucket_prefix_; }
  Sandbox& sandbox() { return sandbox_; }

 protected:
  // For nodes that are children of the sandbox.
  absl::Status StrikeChildren(const std::vector<std::string>& names, Blow blow);

  Sandbox sandbox_;
  std::string bucket_prefix_ = "chaos-";
};

}  // namespace henge::chaos
