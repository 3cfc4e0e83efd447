// I23: no request fails whose owners could serve it. A request has a deadline of some seconds. It must succeed if
// enough of its owners run and reach each other for kServedAfter in a row before that.
//
// The clients are as persistent as a client may be, and no more: each owner is asked until it refuses, once.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/checkers/checkers.h"
#include "tests/sim/cluster/planted_bug.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {

// So long enough owners must be there in a row.
inline constexpr Duration kServedAfter = std::chrono::milliseconds(500);
inline constexpr Duration kJudgedDeadline = std::chrono::seconds(5);

// Which nodes ran and which links stood, at every instant at which somebody looked. Pure.
class ReachLog {
 public:
  // `up`: the nodes that run, as bits. `joined`: for each node, those that it reaches in both directions.
  void Look(SimTime at, uint64_t up, std::vector<uint64_t> joined);

  // Whether `needed` of `owners` ran and reached each other for kServedAfter in a row, from `from` to `to`.
  bool Served(const std::vector<int>& owners, uint32_t needed, SimTime from, SimTime to) const;

 private:
  struct Sample {
    SimTime at;
    uint64_t up = 0;
    std::vector<uint64_t> joined;
  };
  std::vector<Sample> samples_;
};

// The faults of a run.
enum class Outage : uint8_t {
  kStalls,       // one node stops for 400 ms in each second
  kStops,        // one node at a time stops for 1.2 s
  kKills,        // one process at a time ends and starts again
  kPowerLosses,  // the same, and the machine goes silent
  kColdStarts,   // all nodes end, and start again together
  kCuts,         // one node is cut off for a while
  kPartialCuts,  // two nodes don't reach each other for a while
  kLast = kPartialCuts,
};

struct RefusalRunOptions {
  uint64_t seed = 1;
  Outage outage = Outage::kStalls;
  int nodes = 3;
  int clients = 12;
  Duration duration = std::chrono::seconds(12);
  PlantedBug bug = PlantedBug::kNone;
  bool uses_ranges = false;  // If true, clients only put keys, and count and delete ranges.

  // The seed chooses among everything.
  static RefusalRunOptions FromSeed(uint64_t seed);
};

struct RefusalRunResult {
  Violations violations;  // I23
  int requests = 0;
  int failed = 0;     // also those that nobody could have served
  int persisted = 0;  // succeeded after the first owner had refused or was late
};

// Runs clients through the outages of `options`. They get, put, delete and touch with every quorum, strict and sloppy.
RefusalRunResult RunThroughOutages(const RefusalRunOptions& options);

}  // namespace henge::sim
