// The life of a growing cluster under load: members join and leave, and one of the others dies twice.
//
// Five members grow to seven and go back to four. Two of the first ones leave, and one that has just joined.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tests/chaos/topology_orders.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {

class GrowthScript {
 public:
  // The victim is down for `down` each time. Each of the two changes may take `moving`.
  GrowthScript(HengedCluster& cluster, std::chrono::seconds down, std::chrono::seconds moving)
      : cluster_(cluster), down_(down), moving_(moving) {}

  // Returns when all data lies with the four members that stay, and the others have left.
  absl::Status Run();
  // Ends the processes of those that have left. Returns the clients' addresses of the others.
  std::vector<std::string> EndLeavers();

 private:
  // Kills the victim while partitions are being copied, and starts it again.
  absl::Status KillInTheMiddle(TimeLimit limit);
  AskedNode Asked() const;

  HengedCluster& cluster_;
  const std::chrono::seconds down_;
  const std::chrono::seconds moving_;
};

}  // namespace henge::chaos
