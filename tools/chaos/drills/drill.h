// A drill is a scenario of faults that strike a cluster while its clients work. Drills run on the thread that drives
// the cluster.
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
  // Injects a fault by calling `act`, waits for `time`, and then ends all faults. Records the fault in the history
  // under the description `text`.
  absl::Status Inflict(const std::string& text, Micros time, const std::function<absl::Status()>& act,
                       Micros clock_jump = Micros(0));
};

struct Drill {
  using Step = absl::Status (*)(Stage&);

  const char* name;
  const char* description;
  Step strike;  // Injects the faults, and leaves the cluster healed.
  Needs needs = Needs::kNodes;
  bool is_drawn = false;     // Whether the drill `random` may pick this drill as one of its faults.
  bool keeps_quorum = true;  // Whether enough nodes always stay reachable that no write with a sloppy quorum may fail.
  // False if a node forgets what it has voted for, as when it restarts from an old disk. Strict and linearizable
  // buckets then guarantee nothing.
  bool keeps_votes = true;
  int nodes_least = 3;
  Step prepare = nullptr;  // If set, runs under load before the measured time.
  Step inspect = nullptr;  // If set, runs after the load has ended and the replicas have converged.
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
