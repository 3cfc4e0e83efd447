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

// A drill's demands on a cluster. Each level includes those before it.
enum class Needs : uint8_t {
  kNodes,    // that can be stopped and cut off
  kProxies,  // on the links
  kLocal,    // Henge on this machine
  kPreload,  // libhenge-faults.so in the nodes
};

struct Stage {
  Cluster& cluster;
  Needs offers;
  Recorder& recorder;
  Xoshiro random;
  Nodes order;    // all nodes; faults strike the first ones
  Micros length;  // of the drill, unless it waits for the cluster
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
  Step strike;  // leaves the cluster healed
  Needs needs = Needs::kNodes;
  bool is_drawn = false;     // by the drill `random`
  bool keeps_quorum = true;  // so a sloppy write never fails
  bool keeps_votes = true;   // without which strict and linearizable buckets promise nothing
  int nodes_least = 3;
  Step prepare = nullptr;  // under load, before the measured time
  Step inspect = nullptr;  // when the cluster is at rest
  int sites = 1;
  bool at_home = false;                // clients work only at the first site
  bool loses_site = false;             // only Redis clients go on at the next one
  const char* node_flag = nullptr;     // a setting that it needs
  uint64_t link_bytes_per_second = 0;  // between its nodes; 0: no limit
};

std::span<const Drill> AllDrills();
// Null if there is none.
const Drill* FindDrill(std::string_view name);

}  // namespace henge::chaos
