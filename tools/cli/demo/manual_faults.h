// The faults that a user injects into a `henge demo`. They accumulate until the next `henge chaos heal`. The demo owns
// the object, and uses it on its own thread.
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
  std::vector<std::string> groups;  // Each group names nodes, as in "n1,n2", or sites, as in "east".
  bool one_way = false;
  int64_t delay_ms = 0;

  Json ToJson() const { return {{"verb", verb}, {"groups", groups}, {"one_way", one_way}, {"delay_ms", delay_ms}}; }
  static absl::StatusOr<FaultOrder> FromJson(const Json& json);
};

class ManualFaults {
 public:
  explicit ManualFaults(chaos::LocalCluster& cluster) : cluster_(cluster) { ForgetLinkFaults(); }

  // Carries out `order`. If the result is INVALID_ARGUMENT, nothing has changed.
  absl::Status Obey(const FaultOrder& order);
  // Returns the JSON document of `henge chaos status`.
  Json Describe() const;
  // Returns whether the user has killed nodes, and so is expected to restart them with `henge chaos heal`.
  bool has_killed() const { return has_killed_; }

 private:
  using Links = std::map<std::pair<int, int>, chaos::LinkRule>;  // Keyed by sender and receiver.

  // The nodes or the sites that an order names, as numbers.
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
  Links site_links_;  // Holds every link between sites, since each has a delay even without a fault.
  std::set<int> paused_;
  bool has_killed_ = false;
};

}  // namespace henge::cli
