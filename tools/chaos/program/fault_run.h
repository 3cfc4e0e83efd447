// One drill with carts at full load, as henge-chaos reports it: five nodes, every link through a proxy, and what the
// clients saw of it.
//
// The load runs before, during and shortly after the fault. Then the cluster has to converge, every key is read through
// every node, and the run is judged. Only links between nodes are cut, so clients reach all nodes all the time. If the
// node on one side can't serve a request, the SDK has to take it to another node.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "tools/chaos/history/timeline.h"
#include "tools/chaos/workloads/load.h"

namespace henge::chaos {

enum class Fault : uint8_t {
  kKill,     // SIGKILL; started again at the end
  kPause,    // SIGSTOP, then SIGCONT: its connections stay open, but it does not answer
  kIsolate,  // one node reaches no other one
  kSplit,    // two nodes are cut off from three
  kPartial,  // two nodes don't reach each other, both reach the others
  kOneWay,   // what one node sends to another one is lost; the other direction works
  kMoves,    // one member gets a greater weight and one leaves, while a third one is killed twice
  kGrowth,   // five members grow to seven and go back to four, while one of them is killed twice
  // A killed node returns with a copy of its data directory from before the fault, then another one with an empty
  // directory. Deleted records have to be erased in the end.
  kDisks,
};
std::string_view NameOf(Fault fault);
std::optional<Fault> FaultNamed(std::string_view name);
std::vector<Fault> AllFaults();
// Whether data moves to other members by the fault.
inline bool MovesData(Fault fault) { return fault == Fault::kMoves || fault == Fault::kGrowth; }

struct FaultRunOptions {
  Fault fault = Fault::kKill;
  std::chrono::seconds warm_up{3};  // under load, not counted
  std::chrono::seconds before{20};
  std::chrono::seconds during{30};  // Fault::kGrowth takes as long as it needs
  std::chrono::seconds after{10};   // of the load; less than `convergence`
  // The time after the fault until clients may expect their usual throughput again. Gossip takes five seconds and more
  // to find a node dead, but requests find the fault sooner.
  std::chrono::seconds detection{3};
  std::chrono::seconds convergence{30};  // from the heal on
  int keys = 4096;
  bool tls = false;                 // encrypts all connections
  LoadOptions load{.clients = 64};  // of carts through gRPC
};

struct FaultReport {
  Fault fault = Fault::kKill;
  int fault_at = 0, heal_at = 0, load_until = 0;  // seconds
  std::vector<SecondRow> rows;
  std::vector<FailedCall> failures;
  uint64_t acked = 0;    // writes
  uint64_t unknown = 0;  // writes of unknown outcome
  double ops_before = 0;
  // Between detection and heal; 0 if the fault was too short for that.
  double ops_detected = 0;
  uint64_t ops_detected_min = 0;  // the worst second
  double p99_before_ms = 0;       // medians of the seconds
  double p99_detected_ms = 0;
  double max_detected_ms = 0;
  uint64_t hints_stored = 0;  // by all nodes
  double converged_s = 0;     // after the heal
  double moved_s = 0;         // from the order until all data had moved and the leaver was gone; 0 = nothing moved
  absl::Status convergence;
  // Only of kDisks: records that all nodes erased, and partitions whose old copy was discarded.
  uint64_t records_erased = 0;
  uint64_t copies_discarded = 0;
  std::vector<std::string> violations;

  uint64_t failed_writes() const;
  uint64_t failed_reads() const;
  double ratio() const { return ops_before > 0 ? ops_detected / ops_before : 0; }
  // No acked write is lost, no sloppy write failed, and the cluster converged in time. While data moves, no read fails
  // either.
  bool safe() const {
    const bool served = failed_writes() == 0 && (!MovesData(fault) || failed_reads() == 0);
    return violations.empty() && served && convergence.ok();
  }
  // After detection, at least 80 % of the throughput before the fault. Not judged while data moves: five nodes then
  // share the cores of one machine with their own copies.
  bool flat() const { return MovesData(fault) || ratio() >= 0.8; }
};

// The first violations of each promise, the undecided checks, and the observations that do not hold.
absl::StatusOr<std::vector<std::string>> ProblemsOf(const History& history);
// The calls that ended with an error from `from` on.
std::vector<FailedCall> FailuresOf(const History& history, Micros from);

// Returns an error if the run could not be made.
absl::StatusOr<FaultReport> RunFault(const FaultRunOptions& options);

}  // namespace henge::chaos
