// The faults that people order for a demo. They add up until the heal. Owned by the demo, on its thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/chaos/cluster/local_cluster.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

struct FaultOrder {
  std::string verb;                 // partition, slow, pause, kill, heal or status
  std::vector<std::string> groups;  // each such as "n1,n2", or "east"
  bool one_way = false;
  int64_t delay_ms = 0;

  Json ToJson() const { return {{"verb", verb}, {"groups", groups}, {"one_way", one_way}, {"delay_ms", delay_ms}}; }
  static absl::StatusOr<FaultOrder> FromJson(const Json& json);
};

class ManualFaults {
 public:
  explicit ManualFaults(chaos::LocalCluster& cluster) : cluster_(cluster) { ForgetLinkFaults(); }

  // After INVALID_ARGUMENT nothing has changed.
  absl::Status Obey(const FaultOrder& order);
  // The document of `henge chaos status`.
  Json Describe() const;
  // Whether somebody is expected to order a heal.
  bool has_killed() const { return has_killed_; }

 private:
  using Links = std::map<std::pair<int, int>, chaos::LinkRule>;  // from, to

  // Nodes, or sites, by their numbers.
  struct Sides {
    std::vector<chaos::Nodes> groups;
    chaos::Nodes named;
    bool are_sites = false;
  };

  absl::StatusOr<Sides> ReadSides(const FaultOrder& order) const;
  absl::StatusOr<chaos::Nodes> AllBeside(const Sides& sides) const;
  absl::Status BreakLinks(const FaultOrder& order, Sides sides);
  void ForgetLinkFaults();

  chaos::LocalCluster& cluster_;
  Links links_;
  Links site_links_;  // all of them, since each has a delay
  std::set<int> paused_;
  bool has_killed_ = false;
};

}  // namespace henge::cli
