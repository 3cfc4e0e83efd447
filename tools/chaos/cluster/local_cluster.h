// A cluster on this machine: a process for each node, a proxy on each link, and the data in a temporary folder.
#pragma once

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

struct LocalNode {
  std::string name;
  std::string client_address;
  std::string peer_address;
  std::string resp_address;
  std::string resp_cluster_address;  // empty without such a port
  std::string admin_address;
};

struct LocalClusterOptions {
  std::string henged;  // empty: the one beside this program, or in PATH
  int nodes = 3;
  std::string prefix = "henge-chaos-";  // of the folder's name
  bool proxies = true;                  // between the first members
  bool machine_faults = false;          // the nodes load libhenge-faults.so
  bool tls = false;
  bool usual_resp_port = false;  // n1 takes 6379 if it is free
  bool resp_cluster_ports = false;
  std::vector<std::string> node_flags;
};

class LocalCluster final : public Cluster {
 public:
  explicit LocalCluster(LocalClusterOptions options) : options_(std::move(options)) {}

  // An error holds the end of the log of a node that didn't come up.
  absl::Status Start() override;
  absl::Status Strike(const Nodes& nodes, Blow blow) override;
  absl::Status SetLinks(const Nodes& from, const Nodes& to, const LinkRule& rule) override;
  absl::Status Heal() override;

  // Starts these nodes unless they run, and waits until each serves clients.
  absl::Status Revive(const Nodes& nodes);
  // Until the heal.
  absl::Status SetMachineFaults(int node, MachineFaults faults);
  // These kill the node first. RestoreDisk goes back to the copy.
  absl::Status CopyDisk(int node);
  absl::Status RestoreDisk(int node);
  absl::Status WipeDisk(int node);
  // Starts a new node, which asks to join.
  absl::Status Join();
  // Kills a node that has left, for good.
  absl::Status Retire(int node);

  Nodes members() const override;
  LocalNode node(int number) const;
  std::string ClientAddress(int number) const override { return node(number).client_address; }
  RespRoute RespPort(int number) const override { return {.address = node(number).resp_address, .tls = tls_}; }
  Settings settings() const override;

 private:
  absl::Status FindPrograms();
  absl::Status AddNode();
  std::vector<std::string> ArgumentsOf(int number, int ready_fd) const;
  // Returns a pipe that says when the node serves.
  absl::StatusOr<FileDescriptor> Launch(int number);
  absl::Status StartMissing() { return Revive(members_); }

  LocalClusterOptions options_;
  std::optional<ProxyMesh> mesh_;
  FileDescriptor preload_;
  mutable std::mutex mutex_;
  // Changed under mutex_:
  std::vector<LocalNode> nodes_;
  Nodes members_;
};

}  // namespace henge::chaos
