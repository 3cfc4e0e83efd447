// A cluster on this machine: a process for each node, a proxy on each link, and the data in a temporary folder.
//
// It may also be several clusters that are linked as sites. Each pair of them then has a proxy with a delay.
#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "platform/os/file_descriptor.h"
#include "tools/chaos/cluster/cluster.h"
#include "tools/chaos/network/proxy_mesh.h"
#include "tools/chaos/preload/machine_faults.h"

namespace henge::chaos {

inline constexpr int kLocalSitesMax = 3;
// In each direction, as between two continents.
inline constexpr std::chrono::milliseconds kSiteDelay{80};

// Sites count from 0, and are called east, west and north.
std::string SiteName(int site);

struct LocalNode {
  std::string name;
  std::string client_address;
  std::string peer_address;
  std::string resp_address;
  std::string resp_cluster_address;   // empty without such a port
  std::string resp_sentinel_address;  // likewise
  std::string admin_address;
  int site = 0;
  std::string link_address;  // empty without sites
};

struct LocalClusterOptions {
  std::string henged;                   // empty: the one beside this program, or in PATH
  int nodes = 3;                        // of each site
  int sites = 1;                        // 1: a cluster that is no site
  std::string prefix = "henge-chaos-";  // of the folder's name
  bool proxies = true;                  // between the first members
  bool machine_faults = false;          // the nodes load libhenge-faults.so
  bool tls = false;
  bool usual_resp_port = false;  // n1 takes 6379 if it is free
  bool all_resp_ports = false;   // each node has a cluster port and a sentinel port
  std::vector<std::string> node_flags;
  uint64_t link_bytes_per_second = 0;  // of each connection through a proxy, also without a fault; 0: no limit
  bool backups = false;                // the nodes share a backup directory
};

class LocalCluster final : public Cluster {
 public:
  explicit LocalCluster(LocalClusterOptions options) : options_(std::move(options)) {}

  // An error holds the end of the log of a node that didn't come up.
  absl::Status Start() override;
  absl::Status Strike(const Nodes& nodes, Blow blow) override;
  absl::Status SetLinks(const Nodes& from, const Nodes& to, const LinkRule& rule) override;
  absl::Status Heal() override;
  // With sites, also until each has the writes of the others.
  absl::Status AwaitRest(std::chrono::seconds time) override;

  // For what the site `from` sends to `to`, until the heal.
  void SetSiteLink(int from, int to, const LinkRule& rule) { site_mesh_->SetRule(from, to, rule); }
  // Kills its nodes for good. What they have sent and the proxies still hold never arrives.
  absl::Status LoseSite(int site);

  // Starts these nodes unless they run, and waits until each serves clients.
  absl::Status Revive(const Nodes& nodes);
  // Until the heal.
  absl::Status SetMachineFaults(int node, MachineFaults faults);
  // These kill the node first. RestoreDisk goes back to the copy.
  absl::Status CopyDisk(int node);
  absl::Status RestoreDisk(int node);
  absl::Status WipeDisk(int node);
  // Starts a new node, which asks to join the first site.
  absl::Status Join();
  // Kills a node that has left, for good.
  absl::Status Retire(int node);

  Nodes members() const override;
  std::vector<Nodes> sites() const override;
  Nodes MembersOf(int site) const;
  // With those that are lost.
  int site_count() const { return options_.sites; }
  LocalNode node(int number) const;
  std::string ClientAddress(int number) const override { return node(number).client_address; }
  RespRoute RespPort(int number) const override { return {.address = node(number).resp_address, .tls = tls_}; }
  Settings settings() const override;

 private:
  absl::Status FindPrograms();
  absl::Status AddNode(int site);
  absl::Status OpenProxies();
  absl::Status StartFirstNodes();
  void MendSiteLinks();
  absl::Status MendLinks();
  Nodes FirstMembersOf(int site) const;
  std::vector<std::string> ArgumentsOf(int number, int ready_fd) const;
  // Returns a pipe that says when the node serves.
  absl::StatusOr<FileDescriptor> Launch(int number);
  absl::Status StartMissing() { return Revive(members_); }

  LocalClusterOptions options_;
  std::vector<ProxyMesh> meshes_;  // within each site
  std::optional<ProxyMesh> site_mesh_;
  FileDescriptor preload_;
  mutable std::mutex mutex_;
  // Changed under mutex_:
  std::vector<LocalNode> nodes_;
  Nodes members_;
};

}  // namespace henge::chaos
