// The part of the simulated world in which clients use linearizable keys, locks and watches.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/checkers/state_watch.h"
#include "tests/sim/cluster/retrying_client.h"
#include "tests/sim/cluster/sim_node.h"

namespace henge::sim {

inline constexpr char kLinearizableBucket[] = "linearizable";

struct SequencedOptions {
  int clients = 0;  // The clients of linearizable keys. 0 disables all these workloads.
  int keys = 1;
  int lockers = 0;
  int locks = 1;
  int watchers = 0;
  double elsewhere = 0;  // The share of attempts that go to a random member.
  double expiring = 0;   // The share of values that get a TTL.
  Duration timeout = std::chrono::seconds(5);
  Duration think_time_mean = std::chrono::milliseconds(10);
  bool splits = false;  // If true, network partitions isolate the first key's sequencer with one client.
  bool timely = true;   // True if no clock jumps during the run.
};

// Counts the outcomes of all clients together.
struct SequencedCounts {
  uint64_t answered = 0, refused = 0, unknown = 0;
  uint64_t grants = 0;
  uint64_t watched_changes = 0;
};

struct SequencedPlace {
  SimScheduler& scheduler;
  SimNetwork& network;
  std::vector<std::unique_ptr<SimNode>>& nodes;
  const StateWatch& watch;
  Tracer& tracer;
  SequencedCounts& counts;

  RetryingClient::Place ForClients() const {
    return {scheduler, network, [&watch = watch] { return watch.At(watch.newest()); }, tracer};
  }
};

}  // namespace henge::sim
