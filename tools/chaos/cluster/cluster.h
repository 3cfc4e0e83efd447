// The servers into which the chaos harness injects faults. Nodes are numbered from 0 in one sequence across all sites.
// Node 0 is called n1, node 1 is called n2, and so on.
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
// Returns the sorted names, such as "n1,n2".
std::string NodeNames(Nodes nodes);
// Parses a list such as "n1,n2". Returns INVALID_ARGUMENT if a name is not among `known`.
absl::StatusOr<Nodes> ParseNodes(const std::string& names, const Nodes& known);
Nodes FirstNodes(int count);
Nodes Without(Nodes all, const Nodes& some);

enum class Blow : uint8_t { kKill, kShutDown, kPause };

// Tells clients where to find the nodes. It is thread-safe once the nodes run.
class Servers {
 public:
  virtual ~Servers() = default;

  virtual Nodes members() const = 0;
  // Returns the members of each site that is not lost. The first site is the home of the buckets that the sites share,
  // which means that it takes the writes that only one site may take.
  virtual std::vector<Nodes> sites() const { return {members()}; }
  // Returns the node's gRPC address, or "" if the servers are not Henge.
  virtual std::string ClientAddress(int node) const = 0;
  virtual RespRoute RespPort(int node) const = 0;
  // Returns where a Redis client on the machine of `node` currently sends its writes.
  virtual absl::StatusOr<RespRoute> RespPortForWrites(int node) const { return RespPort(node); }
  // Returns whether clients can reach the addresses that the nodes announce.
  virtual bool is_routable() const { return true; }

  std::vector<std::string> ClientAddresses() const { return ClientAddressesOf(members()); }
  std::vector<std::string> ClientAddressesOf(const Nodes& nodes) const;
  const TlsOptions& tls() const { return tls_; }

 protected:
  TlsOptions tls_;
};

// Servers into which faults can be injected. A run or a demo owns the cluster, and one thread drives it.
class Cluster : public Servers {
 public:
  // Starts the nodes, and returns once all of them serve. No thread starts before this call.
  virtual absl::Status Start() = 0;

  virtual absl::Status Strike(const Nodes& nodes, Blow blow) = 0;
  // Applies `rule` to the traffic from each node of `from` to each node of `to`.
  virtual absl::Status SetLinks(const Nodes& from, const Nodes& to, const LinkRule& rule) = 0;
  // Applies `rule` to the traffic between `one` and `other`, in both directions.
  absl::Status SetBothWays(const Nodes& one, const Nodes& other, const LinkRule& rule);
  // Ends all faults, and starts the nodes that are down.
  virtual absl::Status Heal() = 0;
  // Waits until the servers report that every replica has all data. No client may write meanwhile.
  virtual absl::Status AwaitRest(std::chrono::seconds time);

  virtual Settings settings() const = 0;
  // Returns the prefix of the names of this run's buckets.
  const std::string& bucket_prefix() const { return bucket_prefix_; }
  Sandbox& sandbox() { return sandbox_; }

 protected:
  // Implements Strike() for nodes that are child processes of the sandbox.
  absl::Status StrikeChildren(const std::vector<std::string>& names, Blow blow);

  Sandbox sandbox_;
  std::string bucket_prefix_ = "chaos-";
};

}  // namespace henge::chaos
