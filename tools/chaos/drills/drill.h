// The drills: what happens to a cluster while its clients work. They run on the thread that drives the cluster.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "core/runtime/xoshiro.h"
#include "tools/chaos/cluster/local_cluster.h"
#include "tools/chaos/history/recorder.h"

namespace henge::chaos {

// What a drill requires of a cluster. Each level includes the levels before it.
enum class Needs : uint8_t {
  kNodes,    // Nodes can be stopped and cut off.
  kProxies,  // The links run through proxies.
  kLocal,    // The nodes are Henge processes on this machine.
  kPreload,  // The nodes have loaded libhenge-faults.so.
};

struct Stage {
  Cluster& cluster;
  Needs offers;
  Recorder& recorder;
  Xoshiro random;
  Nodes order;    // All nodes, in the order in which faults choose their victims.
  Micros length;  // How long the drill lasts, unless it has to wait for the cluster.
  std::function<void(const std::string&)> announce;

  LocalCluster& local() const { return dynamic_cast<LocalCluster&>(cluster); }
  // Runs `act`, waits until `time` has passed after it, heals, and records the fault.
  absl::Status Inflict(const std::string& text, Micros time, const std::function<absl::Status()>& act,
                       Micros clock_jump = Micros(0));
};

struct Drill {
  using Step = absl::Status (*)(Stage&);

  const char* name;
  const char* description;
  Step strike;  // Injects the faults, and leaves the cluster healed.
  Needs needs = Needs::kNodes;
  bool is_drawn = false;     // Whether the drill `random` may draw this drill.
  bool keeps_quorum = true;  // Whether a quorum always stays reachable, so that no sloppy write may fail.
  // Whether the nodes keep their votes. If not, strict and linearizable buckets promise nothing.
  bool keeps_votes = true;
  int nodes_least = 3;
  Step prepare = nullptr;  // If set, runs under load before the measured time.
  Step inspect = nullptr;  // If set, runs once the cluster is at rest.
  int sites = 1;
  bool at_home = false;                // If true, clients work only at the first site.
  bool loses_site = false;             // If true, a site is lost, and only Redis clients continue at the next site.
  const char* node_flag = nullptr;     // A flag that the drill needs on each node, or null.
  uint64_t link_bytes_per_second = 0;  // The bandwidth between the nodes. 0 means no limit.
};

std::span<const Drill> AllDrills();
// Returns the drill called `name`, or null.
const Drill* FindDrill(std::string_view name);

}  // namespace henge::chaos
