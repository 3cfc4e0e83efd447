// The simulator's profile `messages`: clients publish directly and in transactions, and each node has a subscriber,
// while nodes die, freeze and are cut off one after the other. MessageLedger judges the run.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tests/sim/cluster/planted_bug.h"
#include "tests/sim/seams/sim_network.h"
#include "tests/sim/world.h"

namespace henge::sim {

struct MessagesPlan {
  enum class FaultKind : uint8_t { kKill, kPowerLoss, kShutDown, kFreeze, kIsolation, kBrokenConnections };
  struct Fault {
    FaultKind kind = FaultKind::kKill;
    int node = 1;
    Duration after{0};  // The time since the end of the fault before.
    Duration lasts{0};
  };

  uint64_t seed = 0;
  PlantedBug bug = PlantedBug::kNone;
  int nodes = 3;
  int shards = 1;
  SimLinkOptions link = {};
  Duration client_pause{0};  // The mean time between two requests of a client.
  size_t payload_bytes = 0;
  std::vector<Fault> faults = {};

  static MessagesPlan FromSeed(uint64_t seed, PlantedBug bug = PlantedBug::kNone);
  std::string Describe() const;
};

// `show` gets each line of the logs.
RunResult RunMessages(const MessagesPlan& plan, std::function<void(const std::string&)> show = nullptr);

}  // namespace henge::sim
