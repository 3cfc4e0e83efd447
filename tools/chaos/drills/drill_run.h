// One drill from start to end: load, faults, load again, the wait for rest, and a read of each key through each node.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "tools/chaos/drills/drill.h"
#include "tools/chaos/workloads/load.h"

namespace henge::chaos {

struct DrillOptions {
  const Drill* drill = nullptr;
  Needs offers = Needs::kLocal;  // the cluster does
  LoadOptions load;
  Micros warm_up{0};
  Micros before{0};
  Micros during{0};
  Micros after{0};
  std::chrono::seconds convergence{120};  // from the end of the load
  // Each second of the load, on a thread of the run, with the faults that began or ended in it.
  std::function<void(int second, const SecondRow& row, const std::string& events)> on_second = [](auto&&...) {};
  // Names each phase before and after the load.
  std::function<void(const std::string&)> on_phase = [](const auto&) {};
};

struct DrillResult {
  std::string history_path;  // it goes with the cluster
  // By the history's clock:
  Micros began{0};  // after the warm-up
  Micros healed{0};
  Micros stopped{0};
  Micros converged{0};
  absl::Status faults;  // not OK if the drill has not reached its end
  absl::Status convergence;
};

// The node that faults strike first.
inline int FirstVictim(uint64_t seed, int nodes) { return static_cast<int>((seed - 1) % nodes); }

// Starts the cluster, and leaves it running. An error means that the drill could not be made.
absl::StatusOr<DrillResult> RunDrill(Cluster& cluster, const DrillOptions& options);

}  // namespace henge::chaos
