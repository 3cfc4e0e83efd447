#include "tests/chaos/fault_run.h"

#include <signal.h>

#include <algorithm>
#include <array>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "henge/admin.h"
#include "tests/chaos/convergence.h"
#include "tests/chaos/final_reads.h"
#include "tests/chaos/growth_script.h"
#include "tests/chaos/lost_disks.h"
#include "tests/chaos/topology_orders.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using std::chrono::steady_clock;

constexpr int kNodes = 5;
constexpr int kVictim = 2;         // of the faults that have one
constexpr int kLeaver = 4;         // of Fault::kMoves
constexpr int kWiped = 4;          // of Fault::kDisks
constexpr uint32_t kTouches = 10;  // of 100 calls, instead of gets; of Fault::kDisks
constexpr int kExplainedKeys = 100;

constexpr std::array<std::pair<Fault, std::string_view>, 9> kNames = {{{Fault::kKill, "kill"},
                                                                       {Fault::kPause, "pause"},
                                                                       {Fault::kIsolate, "isolate"},
                                                                       {Fault::kSplit, "split"},
                                                                       {Fault::kPartial, "partial"},
                                                                       {Fault::kOneWay, "one-way"},
                                                                       {Fault::kMoves, "moves"},
                                                                       {Fault::kGrowth, "growth"},
                                                                       {Fault::kDisks, "disks"}}};

class FaultRun {
 public:
  explicit FaultRun(const FaultRunOptions& options)
      : options_(options), cluster_(kNodes, options.node_flags), history_(options.keys) {
    if (options.fault != Fault::kGrowth) cluster_.UseMesh();  // it has no links to those that join
    if (options.tls) cluster_.UseTls();
    for (int i = 0; i < kNodes; ++i) clients_.push_back(cluster_.client_address(i));
  }

  absl::StatusOr<FaultReport> Run() {
    if (!cluster_.StartAll()) return absl::UnavailableError("the cluster does not come up");
    for (int i = 0; i < kNodes; ++i) {
      if (!cluster_.AwaitState(i, 2)) return absl::UnavailableError("the members' stores were not bound");
    }
    report_.fault = options_.fault;
    report_.fault_at = static_cast<int>(options_.before.count());
    report_.heal_at = report_.fault_at + static_cast<int>(options_.during.count());
    report_.load_until = report_.heal_at + static_cast<int>(options_.after.count());
    if (absl::Status status = RunLoad(); !status.ok()) return status;
    if (options_.fault == Fault::kDisks) {
      if (absl::Status status = JudgeDisks(); !status.ok()) return status;
    }
    const auto finals = ReadAllKeys(clients_, options_.keys, options_.load.replicas, cluster_.tls());
    if (!finals.ok()) return finals.status();
    Judge(*finals);
    return std::move(report_);
  }

 private:
  absl::Status RunLoad() {
    ChaosLoadOptions calls = options_.load;
    calls.tls = cluster_.tls();
    if (options_.fault == Fault::kDisks) calls.touches = kTouches, calls.gets -= kTouches;
    ChaosLoad load(calls, absl::StrJoin(clients_, ","), recorder_, history_);
    if (absl::Status status = load.Start(); !status.ok()) return status;
    std::this_thread::sleep_for(options_.warm_up);
    if (options_.fault == Fault::kDisks) {
      if (absl::Status status = disks_.Prepare(); !status.ok()) return status;
    }
    recorder_.Start();
    const auto began = steady_clock::now();
    std::this_thread::sleep_until(began + options_.before);
    const absl::Status passed = options_.fault == Fault::kGrowth ? Grow(began) : PassFault(began);
    if (!passed.ok()) return passed;
    std::this_thread::sleep_until(began + seconds(report_.load_until));
    load.Stop();
    if (options_.fault == Fault::kMoves) {
      cluster_.process(kLeaver).Kill();
      clients_.erase(clients_.begin() + kLeaver);
    }
    if (options_.fault == Fault::kGrowth) clients_ = growth_.EndLeavers();
    const auto stopped = steady_clock::now();
    report_.convergence = AwaitConverged(clients_, stopped, healed_ + options_.convergence, cluster_.tls());
    report_.converged_s = std::chrono::duration<double>(steady_clock::now() - healed_).count();
    return absl::OkStatus();
  }

  // Returns after the heal.
  absl::Status PassFault(steady_clock::time_point began) {
    const auto from = began + options_.before;
    if (options_.fault == Fault::kMoves) {
      if (absl::Status begun = MoveAndKill(from); !begun.ok()) return begun;
    } else {
      Inflict();
    }
    std::this_thread::sleep_until(from + options_.during);
    healed_ = steady_clock::now();
    if (absl::Status status = Heal(); !status.ok()) return status;
    if (options_.fault == Fault::kDisks) healed_ = steady_clock::now();  // the second disk was lost just then
    if (options_.fault != Fault::kMoves) return absl::OkStatus();
    const absl::Status moved = AwaitMoved({clients_[0], cluster_.tls()}, kNodes - 1, healed_ + options_.moving);
    report_.moved_s = std::chrono::duration<double>(steady_clock::now() - from).count();
    return moved;
  }

  absl::Status Grow(steady_clock::time_point began) {
    const absl::Status grown = growth_.Run();
    healed_ = steady_clock::now();
    report_.moved_s = std::chrono::duration<double>(healed_ - began - options_.before).count();
    report_.heal_at = static_cast<int>(std::chrono::ceil<seconds>(healed_ - began).count());
    report_.load_until = report_.heal_at + static_cast<int>(options_.after.count());
    return grown;
  }

  // Two thirds of the fault's time pass with the victim down.
  absl::Status MoveAndKill(steady_clock::time_point from) {
    absl::Status begun = OrderMoves({clients_[0], cluster_.tls()}, cluster_.NameOf(0), cluster_.NameOf(kLeaver));
    if (!begun.ok()) return begun;
    cluster_.process(kVictim).Kill();
    std::this_thread::sleep_until(from + options_.during / 3);
    if (!cluster_.Start(kVictim)) return absl::UnavailableError("the killed node does not start again");
    std::this_thread::sleep_until(from + 2 * options_.during / 3);
    cluster_.process(kVictim).Kill();
    return absl::OkStatus();
  }

  void Inflict() {
    switch (options_.fault) {
      case Fault::kKill:
      case Fault::kDisks:
        return cluster_.process(kVictim).Kill();
      case Fault::kPause:
        return cluster_.process(kVictim).Signal(SIGSTOP);
      case Fault::kIsolate:
        return cluster_.mesh().Part({kVictim}, {0, 1, 3, 4});
      case Fault::kSplit:
        return cluster_.mesh().Part({0, 1}, {2, 3, 4});
      case Fault::kPartial:
        return cluster_.mesh().Part({0}, {1});
      case Fault::kOneWay:
        return cluster_.mesh().SetRule(0, 1, {.cut = true});
      case Fault::kMoves:
      case Fault::kGrowth:
        return;
    }
  }

  absl::Status Heal() {
    if (options_.fault == Fault::kDisks) return disks_.Replace();
    if (options_.fault == Fault::kKill || options_.fault == Fault::kMoves) {
      return cluster_.Start(kVictim) ? absl::OkStatus()
                                     : absl::UnavailableError("the killed node does not start again");
    }
    if (options_.fault == Fault::kPause) cluster_.process(kVictim).Signal(SIGCONT);
    cluster_.mesh().Heal();
    return absl::OkStatus();
  }

  absl::Status JudgeDisks() {
    if (report_.convergence.ok()) report_.convergence = disks_.AwaitErasure(options_.erasure);
    report_.records_erased = disks_.erased();
    report_.copies_discarded = disks_.discarded();
    if (report_.convergence.ok() && (report_.records_erased == 0 || report_.copies_discarded == 0)) {
      report_.convergence =
          absl::FailedPreconditionError("nothing was erased since the old copy: the run shows little");
    }
    return disks_.Judge(&report_.violations);
  }

  void Judge(const std::vector<LoadHistory::FinalReads>& finals) {
    report_.rows = recorder_.Rows();
    // A second in which no call ended has a row, too.
    report_.rows.resize(std::max(report_.rows.size(), static_cast<size_t>(report_.load_until)));
    report_.failures = recorder_.Failures();
    report_.acked = history_.acked();
    report_.unknown = history_.unknown();
    const sim::Violations seen = JudgeAll(history_, finals);
    report_.violations.insert(report_.violations.end(), seen.begin(), seen.end());
    ExplainSome();
    Summarise();
  }

  // I3 on the records themselves: for a sample of keys, all owners must hold the same bytes.
  void ExplainSome() {
    for (int i = 0; i < kExplainedKeys; ++i) {
      const std::string key = LoadHistory::KeyOf(i * options_.keys / kExplainedKeys);
      const auto seen =
          ExplainKey(clients_[static_cast<size_t>(i) % clients_.size()], "default", key, {seconds(5), cluster_.tls()});
      if (!seen.ok()) {
        report_.violations.push_back({"I17", absl::StrCat("explain ", key, ": ", seen.status().ToString())});
      } else if (!seen->replicas_equal) {
        report_.violations.push_back({"I3", absl::StrCat("the owners of ", key, " hold different records")});
      }
    }
    for (const std::string& address : clients_) {
      const auto status = FetchNodeStatus(address, {seconds(2), cluster_.tls()});
      if (status.ok()) report_.hints_stored += status->figure("henge_hints_stored_total");
    }
  }

  void Summarise() {
    const auto mean = [this](int from, int to) {
      uint64_t sum = 0;
      for (int i = from; i < to; ++i) sum += RowAt(i).ok;
      return to > from ? static_cast<double>(sum) / (to - from) : 0;
    };
    const auto p99 = [this](int from, int to) {
      std::vector<double> all;
      for (int i = from; i < to; ++i) all.push_back(RowAt(i).p99_ms);
      std::sort(all.begin(), all.end());
      return all.empty() ? 0 : all[all.size() / 2];
    };
    const int detected = report_.fault_at + static_cast<int>(options_.detection.count());
    report_.ops_before = mean(0, report_.fault_at);
    report_.p99_before_ms = p99(0, report_.fault_at);
    if (detected >= report_.heal_at) return;
    report_.ops_detected = mean(detected, report_.heal_at);
    report_.p99_detected_ms = p99(detected, report_.heal_at);
    report_.ops_detected_min = RowAt(detected).ok;
    for (int i = detected; i < report_.heal_at; ++i) {
      report_.ops_detected_min = std::min(report_.ops_detected_min, RowAt(i).ok);
      report_.max_detected_ms = std::max(report_.max_detected_ms, RowAt(i).max_ms);
    }
  }

  const SecondRow& RowAt(int second) const { return report_.rows[static_cast<size_t>(second)]; }

  const FaultRunOptions options_;
  HengedCluster cluster_;
  GrowthScript growth_{cluster_, options_.down, options_.moving};
  LostDisks disks_{cluster_, kVictim, kWiped};
  std::vector<std::string> clients_;
  steady_clock::time_point healed_;
  SecondRecorder recorder_;
  LoadHistory history_;
  FaultReport report_;
};

}  // namespace

std::string_view NameOf(Fault fault) {
  return std::find_if(kNames.begin(), kNames.end(), [fault](const auto& entry) { return entry.first == fault; })
      ->second;
}

std::optional<Fault> FaultNamed(std::string_view name) {
  for (const auto& [fault, known] : kNames) {
    if (known == name) return fault;
  }
  return std::nullopt;
}

std::vector<Fault> AllFaults() {
  std::vector<Fault> all;
  for (const auto& [fault, name] : kNames) all.push_back(fault);
  return all;
}

uint64_t FaultReport::failed_writes() const {
  uint64_t sum = 0;
  for (const SecondRow& row : rows) sum += row.failed_writes;
  return sum;
}

uint64_t FaultReport::failed_reads() const {
  uint64_t sum = 0;
  for (const SecondRow& row : rows) sum += row.failed_reads;
  return sum;
}

absl::StatusOr<FaultReport> RunFault(const FaultRunOptions& options) { return FaultRun(options).Run(); }

}  // namespace henge::chaos
