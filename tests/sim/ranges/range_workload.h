// Clients that put and delete keys under two hash tags with strict requests, and read ranges of them in small pages.
//
// The world owns the workload, which runs in events of the scheduler. A range request enters its node directly,
// bypassing the network, so that nodes on the minority side of a network partition serve ranges too.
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
  // Counts and violations go into `result`, which must outlive this object.
  RangeWorkload(const WorldOptions& options, TopologyPlace place, RunResult* result);

  // Starts the clients, which begin operations for as long as the faults last.
  void Start();
  // Reads all keys of each hash tag with strict range reads, in both directions. Call it once faults, writes and
  // repairs have ended.
  void Finish();
  // Returns the partitions of the workload's hash tags. The result is empty if the run has no range clients.
  std::vector<PartitionId> Partitions() const;

 private:
  struct KeyState {
    std::string context;
    bool has_value = false;
    bool is_in_doubt = false;  // True after a write with an unknown result. The key is then never written again.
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
  // Asks a random node for the next page of the range read `walk`. The callback `then` is told whether a page came, and
  // whether that page was the last.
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
