// The load of a cluster over the last minute or so, from what its nodes have counted.
//
// Pure. The load is the difference between two looks that lie a window apart. A spike that is shorter counts for
// little.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "tools/autoscale/cluster_look.h"

namespace henge::autoscale {

// The part of a load that lies in the home of some together buckets.
struct TogetherShare {
  std::string bucket;  // the one with most of it
  double share = 0;
};

// Of the nodes that own data and answer.
struct Load {
  uint32_t nodes = 0;
  std::optional<double> cpu;    // share of the CPU time that the average node may use; none: a node doesn't say
  double requests = 0;          // that the average node gets each second
  double disk = 0;              // share of the room for data that the fullest node uses
  std::optional<Duration> p99;  // of all requests; none: there are too few
  TogetherShare work = {};      // of the commands and of the other requests, in the busiest home
  TogetherShare data = {};      // of the fullest node's data, in its largest home
};

class LoadMeter {
 public:
  // `cores`: as Policy::cores.
  explicit LoadMeter(Duration window, std::optional<double> cores = std::nullopt) : window_(window), cores_(cores) {}

  void Add(const ClusterLook& look, MonotonicTime now);
  // After a change: the load of before says nothing about the nodes of now.
  void Forget() { looks_.clear(); }

  // None until the looks span the window, and while no node can be measured.
  std::optional<Load> load() const;
  // How much is missing until then.
  Duration missing() const;

 private:
  struct Entry {
    MonotonicTime time;
    std::map<std::string, NodeTotals> nodes;  // those that own data and answer
  };

  const Duration window_;
  const std::optional<double> cores_;
  std::deque<Entry> looks_;  // the first one is the newest that is old enough, or the oldest
};

}  // namespace henge::autoscale
