#include "tools/chaos/program/fault_run.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "henge/admin.h"
#include "tools/chaos/check/check.h"
#include "tools/chaos/drills/drill_run.h"
#include "tools/chaos/history/history_reader.h"

namespace henge::chaos {
namespace {

using std::chrono::seconds;

constexpr int kNodes = 5;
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
      : options_(options),
        cluster_({.nodes = kNodes,
                  .proxies = options.fault != Fault::kGrowth,
                  .tls = options.tls,
                  .node_flags = {"--shards=2"}}) {}

  absl::StatusOr<FaultReport> Run() {
    const Fault fault = report_.fault = options_.fault;
    DrillOptions drill{.drill = FindDrill(fault == Fault::kGrowth  ? "grow-and-shrink"
                                          : fault == Fault::kDisks ? "lost-disks"
                                                                   : NameOf(fault)),
                       .load = options_.load,
                       .warm_up = options_.warm_up,
                       .before = options_.before,
                       .during = options_.during,
                       .after = options_.after,
                       .convergence = options_.convergence - options_.after};
    drill.load.workloads.emplace_back(SiblingWorkload()).keys = options_.keys;
    HENGE_ASSIGN_OR_RETURN(const DrillResult result, RunDrill(cluster_, drill));
    HENGE_RETURN_IF_ERROR(result.faults);
    HENGE_ASSIGN_OR_RETURN(const History history, ReadHistory(result.history_path));
    HENGE_ASSIGN_OR_RETURN(report_.violations, ProblemsOf(history));
    clients_ = cluster_.ClientAddresses();
    Count(result, history);
    ExplainSome();
    Summarise();
    return std::move(report_);
  }

 private:
  void Count(const DrillResult& result, const History& history) {
    const Micros lasted = result.healed - result.began - options_.before;
    const seconds during = options_.fault == Fault::kGrowth ? std::chrono::ceil<seconds>(lasted) : options_.during;
    report_.fault_at = static_cast<int>(options_.before.count());
    report_.heal_at = report_.fault_at + static_cast<int>(during.count());
    report_.load_until = report_.heal_at + static_cast<int>(options_.after.count());
    if (MovesData(options_.fault)) report_.moved_s = InSeconds(lasted);
    report_.convergence = result.convergence;
    report_.converged_s = InSeconds(result.converged - result.healed);
    report_.rows = TimelineOf(history, result.began).rows;
    // A second in which no call ended has a row, too.
    report_.rows.resize(std::max(report_.rows.size(), static_cast<size_t>(report_.load_until)));
    report_.failures = FailuresOf(history, result.began);
    for (const Operation& operation : history.operations) {
      report_.acked += operation.ok() && !operation.reads() ? 1 : 0;
      report_.unknown += operation.ending == Ending::kUnknown ? 1 : 0;
    }
  }

  // I3 on the records themselves: for a sample of keys, all owners must hold the same bytes.
  void ExplainSome() {
    for (int i = 0; i < kExplainedKeys; ++i) {
      const std::string key = absl::StrCat("cart:", int64_t{i} * options_.keys / kExplainedKeys);
      const auto seen =
          ExplainKey(clients_[static_cast<size_t>(i) % clients_.size()],
                     cluster_.bucket_prefix() + NameOf(BucketUse::kVersioned), key, {seconds(5), cluster_.tls()});
      if (!seen.ok()) {
        report_.violations.push_back(absl::StrCat("explain ", key, ": ", seen.status().ToString()));
      } else if (!seen->replicas_equal) {
        report_.violations.push_back(absl::StrCat("the owners of ", key, " hold different records"));
      }
    }
    for (const std::string& address : clients_) {
      const auto status = FetchNodeStatus(address, {seconds(2), cluster_.tls()});
      if (!status.ok()) continue;
      report_.hints_stored += status->figure("henge_hints_stored_total");
      report_.records_erased += status->figure("henge_reaped_records_total");
      report_.copies_discarded += status->figure("henge_reaping_copies_discarded_total");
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
  LocalCluster cluster_;
  std::vector<std::string> clients_;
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

absl::StatusOr<std::vector<std::string>> ProblemsOf(const History& history) {
  HENGE_ASSIGN_OR_RETURN(const Verdict verdict, Check(history));
  std::vector<std::string> problems;
  for (const auto& [promise, tally] : verdict.promises) {
    for (const Evidence& evidence : tally.evidence()) {
      problems.push_back(absl::StrCat(NameOf(promise), ", ", evidence.operations[0]->key, ": ", evidence.text));
    }
  }
  for (const Observation& seen : history.observations) {
    if (!seen.holds) problems.push_back(absl::StrCat("violated: ", seen.claim, ": ", seen.detail));
  }
  return problems;
}

std::vector<FailedCall> FailuresOf(const History& history, Micros from) {
  std::vector<FailedCall> failures;
  for (const Operation& call : history.operations) {
    if (call.served() || call.is_final || call.end < from) continue;
    failures.push_back({InSeconds(call.end - from), InSeconds(call.end - call.start), !call.reads(), call.note});
  }
  return failures;
}

absl::StatusOr<FaultReport> RunFault(const FaultRunOptions& options) { return FaultRun(options).Run(); }

}  // namespace henge::chaos
