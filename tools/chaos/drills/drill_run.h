// Runs one drill from start to end: load, faults, load again, a wait for convergence, and a read of each key through
// each node.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "tools/chaos/drills/drill.h"
#include "tools/chaos/workloads/load.h"

namespace henge::chaos {

struct DrillOptions {
  const Drill* drill = nullptr;
  Needs offers = Needs::kLocal;  // What the cluster supports.
  LoadOptions load;
  Micros warm_up{0};
  Micros before{0};
  Micros during{0};
  Micros after{0};
  std::chrono::seconds convergence{120};  // The timeout for convergence, counted from the end of the load.
  // Called on a thread of the run for each second of the load, with the faults that began or ended in that second.
  std::function<void(int second, const SecondRow& row, const std::string& events)> on_second = [](auto&&...) {};
  // Called with the name of each phase before and after the load.
  std::function<void(const std::string&)> on_phase = [](const auto&) {};
};

struct DrillResult {
  std::string history_path;  // The file is removed together with the cluster.
  // The four times below use the history's clock.
  Micros began{0};  // after the warm-up
  Micros healed{0};
  Micros stopped{0};
  Micros converged{0};
  absl::Status faults;  // An error if the drill did not reach its end.
  absl::Status convergence;
};

// Returns the node that faults strike first.
inline int FirstVictim(uint64_t seed, int nodes) { return static_cast<int>((seed - 1) % nodes); }

// Starts the cluster, runs the drill, and leaves the cluster running. An error means that the drill could not be run.
absl::StatusOr<DrillResult> RunDrill(Cluster& cluster, const DrillOptions& options);

}  // namespace henge::chaos
