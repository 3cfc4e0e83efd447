// Clients that put and delete keys under two hash tags with strict requests, and read ranges of them in small pages.
//
// Owned by the world; acts in events of the scheduler. A range enters its node directly, so that the nodes on the
// wrong side of a cut serve ranges, too.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/ranges/range_ledger.h"
#include "tests/sim/workloads/topology_place.h"
#include "tests/sim/world.h"

namespace henge::sim {

class RangeWorkload {
 public:
  // The counts and the violations go into `result`, which outlives this object.
  RangeWorkload(const WorldOptions& options, TopologyPlace place, RunResult* result);

  // The clients begin operations for as long as the faults last.
  void Start();
  // Once all is at rest: reads each tag whole, strictly and in both directions.
  void Finish();
  // Those of the tags; none in a run without ranges.
  std::vector<PartitionId> Partitions() const;

 private:
  struct KeyState {
    std::string context;
    bool has_value = false;
    bool is_in_doubt = false;  // its writer leaves it alone from then on
  };
  struct User {
    int number = 0;
    SimRandom random;
    std::unique_ptr<SimClient> client;
    std::map<std::string, KeyState> keys = {};
    RangeLedger::Walk walk = {};
  };

  void WriteLater(User& user);
  void Write(User& user);
  void ReadLater(User& user);
  // Asks any running node for the next page of `walk`. `then` learns whether a page came, and whether it was the last.
  void ReadPage(RangeLedger::Walk* walk, SimRandom& random, std::function<void(bool came, bool done)> then);

  const TopologyPlace place_;
  const Duration duration_;
  RunResult& result_;
  RangeLedger ledger_;
  std::vector<std::unique_ptr<User>> users_;
  SimTime until_{};
  uint64_t values_ = 0;
};

}  // namespace henge::sim
