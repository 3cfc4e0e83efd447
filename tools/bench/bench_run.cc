#include "tools/bench/bench_run.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "tools/bench/process_usage.h"

namespace henge::bench {
namespace {

std::string MixName(double read_share) {
  if (read_share <= 0) return "put";
  if (read_share >= 1) return "get";
  return absl::StrCat(read_share * 100, "% get");
}

// CPU time and memory of this process and the watched ones between two points.
class UsageSpan {
 public:
  absl::Status Begin(const std::vector<int>& pids) {
    pids_ = {0};
    pids_.insert(pids_.end(), pids.begin(), pids.end());
    for (int pid : pids_) {
      HENGE_ASSIGN_OR_RETURN(ProcessUsage usage, ReadProcessUsage(pid));
      begun_.push_back(usage.cpu_s);
    }
    return absl::OkStatus();
  }
  absl::Status End(StageReport& report) const {
    for (size_t i = 0; i < pids_.size(); ++i) {
      HENGE_ASSIGN_OR_RETURN(ProcessUsage usage, ReadProcessUsage(pids_[i]));
      if (i == 0) {
        report.client_cpu_s = usage.cpu_s - begun_[i];
      } else {
        report.watched.push_back({pids_[i], usage.cpu_s - begun_[i], usage.resident_bytes});
      }
    }
    return absl::OkStatus();
  }

 private:
  std::vector<int> pids_;
  std::vector<double> begun_;
};

class BenchRun {
 public:
  BenchRun(const BenchOptions& options, BenchTarget& target, BenchTime& time, const BenchProgress& progress)
      : options_(options),
        target_(target),
        time_(time),
        progress_(progress),
        values_(options.workload.value_size, options.seed) {}

  absl::StatusOr<BenchReport> Run() {
    BenchReport report{target_.name(), options_, {}, {}};
    if (options_.prefill) {
      HENGE_RETURN_IF_ERROR(Prefill(report.prefill));
    }
    for (KeyPattern pattern : options_.patterns) HENGE_RETURN_IF_ERROR(RunStages(pattern, report.stages));
    return report;
  }

 private:
  PhaseContext Context(const std::string& stage, OpSource& ops) {
    PhaseContext context{target_, ops, time_, options_.workload.key_prefix, ++phase_seed_ * 0x9e3779b97f4a7c15u,
                         nullptr};
    context.seed ^= options_.seed;
    if (progress_) context.progress = [this, stage](const PhaseProgress& progress) { progress_(stage, progress); };
    return context;
  }

  absl::Status RunStages(KeyPattern pattern, std::vector<StageReport>& reports) {
    const WorkloadOptions& workload = options_.workload;
    const auto keys = MakeKeyDistribution(pattern, workload.keys, workload.theta);
    for (double read_share : options_.read_shares) {
      const size_t loads = options_.rate_ops_per_s > 0 ? 1 : options_.clients.size();
      for (size_t i = 0; i < loads; ++i) {
        HENGE_ASSIGN_OR_RETURN(StageReport stage, Stage(pattern, *keys, read_share, options_.clients[i]));
        reports.push_back(std::move(stage));
      }
    }
    return absl::OkStatus();
  }

  absl::Status Prefill(StageReport& report) {
    PrefillOps ops(values_);
    report.clients = options_.prefill_clients;
    UsageSpan usage;
    HENGE_RETURN_IF_ERROR(usage.Begin(options_.watch_pids));
    report.stats = RunClosedLoop(Context("prefill", ops), {0, options_.workload.keys}, options_.prefill_clients);
    report.notes = target_.TakeNotes();
    if (report.errors() > 0) {
      return absl::UnavailableError(absl::StrCat("prefill: ", report.errors(), " of ", options_.workload.keys,
                                                 " writes failed, the first with ", report.stats.put.first_error));
    }
    return usage.End(report);
  }

  PhaseStats Phase(const PhaseContext& context, const PhaseLimit& limit, uint32_t clients) {
    if (options_.rate_ops_per_s <= 0) return RunClosedLoop(context, limit, clients);
    return RunOpenLoop(context, limit, {options_.rate_ops_per_s, options_.arrivals, options_.in_flight_max});
  }

  absl::StatusOr<StageReport> Stage(KeyPattern pattern, KeyDistribution& keys, double read_share, uint32_t clients) {
    const bool open = options_.rate_ops_per_s > 0;
    const std::string load = open ? absl::StrCat(options_.rate_ops_per_s, " ops/s")
                                  : absl::StrCat(clients, clients == 1 ? " client" : " clients");
    const std::string among = options_.patterns.size() > 1 ? absl::StrCat(", ", KeyPatternName(pattern)) : "";
    const std::string name = absl::StrCat(MixName(read_share), ", ", load, among);
    MixedOps ops(read_share, keys, values_);
    if (options_.warm_up_s > 0) Phase(Context(name + ", warm-up", ops), {Nanos(options_.warm_up_s), 0}, clients);
    target_.TakeNotes();

    StageReport report;
    report.pattern = pattern;
    report.read_share = read_share;
    report.clients = open ? 0 : clients;
    report.rate_ops_per_s = options_.rate_ops_per_s;
    const PhaseLimit limit = options_.ops > 0 ? PhaseLimit{0, options_.ops} : PhaseLimit{Nanos(options_.seconds), 0};
    UsageSpan usage;
    HENGE_RETURN_IF_ERROR(usage.Begin(options_.watch_pids));
    report.stats = Phase(Context(name, ops), limit, clients);
    HENGE_RETURN_IF_ERROR(usage.End(report));
    report.notes = target_.TakeNotes();
    return report;
  }

  static int64_t Nanos(double seconds) { return static_cast<int64_t>(seconds * 1e9); }

  const BenchOptions& options_;
  BenchTarget& target_;
  BenchTime& time_;
  const BenchProgress& progress_;
  const ValuePool values_;
  uint64_t phase_seed_ = 0;  // so that no phase repeats the keys of the one before
};

absl::Status Wrong(const char* option, const auto& value, const std::string& allowed) {
  return absl::InvalidArgumentError(absl::StrCat("--", option, " ", value, ": must be ", allowed));
}

absl::Status ValidateWorkload(const WorkloadOptions& workload) {
  if (workload.keys == 0) return Wrong("keys", workload.keys, "at least 1");
  if (!(workload.theta > 0 && workload.theta < 1))
    return Wrong("theta", workload.theta, "between 0 and 1, both excluded");
  if (KeyName(workload.key_prefix, 0).size() > kKeyBytesMax) {
    return Wrong("key-prefix", absl::StrCat("of ", workload.key_prefix.size(), " bytes"), "shorter");
  }
  const ValueSize& size = workload.value_size;
  if (size.bytes_min > size.bytes_max || size.bytes_max > kValueBytesMax) {
    return Wrong("value-size", absl::StrCat(size.bytes_min, "-", size.bytes_max),
                 absl::StrCat("a size or range of at most ", kValueBytesMax, " bytes"));
  }
  return absl::OkStatus();
}

}  // namespace

double StageReport::watched_cpu_s() const {
  double sum = 0;
  for (const WatchedProcess& process : watched) sum += process.cpu_s;
  return sum;
}

absl::Status ValidateBenchOptions(const BenchOptions& options) {
  constexpr uint32_t kClientsMax = 65536;
  HENGE_RETURN_IF_ERROR(ValidateWorkload(options.workload));
  if (options.patterns.empty()) return Wrong("pattern", "''", "a list of patterns");
  if (options.read_shares.empty()) return Wrong("read-share", "''", "a list of shares");
  for (double share : options.read_shares) {
    if (!(share >= 0 && share <= 1)) return Wrong("read-share", share, "from 0 (writes only) to 1 (reads only)");
  }
  if (options.clients.empty()) return Wrong("clients", "''", "a list of numbers");
  for (uint32_t clients : options.clients) {
    if (clients == 0 || clients > kClientsMax) return Wrong("clients", clients, absl::StrCat("1 to ", kClientsMax));
  }
  if (options.prefill_clients == 0 || options.prefill_clients > kClientsMax) {
    return Wrong("prefill-clients", options.prefill_clients, absl::StrCat("1 to ", kClientsMax));
  }
  if (options.in_flight_max == 0 || options.in_flight_max > kClientsMax) {
    return Wrong("in-flight-max", options.in_flight_max, absl::StrCat("1 to ", kClientsMax));
  }
  // These comparisons also refuse what is no number.
  constexpr int64_t kRateMax = 1'000'000'000;
  constexpr double kSecondsMax = 365 * 86'400;
  if (!(options.rate_ops_per_s >= 0 && options.rate_ops_per_s <= kRateMax)) {
    // By default a number of this size would be printed with an exponent.
    return Wrong("rate", absl::StrFormat("%.15g", options.rate_ops_per_s),
                 absl::StrCat("positive, and at most ", kRateMax));
  }
  if (!(options.warm_up_s >= 0 && options.warm_up_s <= kSecondsMax)) {
    return Wrong("warm-up", options.warm_up_s, "0 or more seconds, and at most 365d");
  }
  if (options.ops == 0 && !(options.seconds > 0 && options.seconds <= kSecondsMax)) {
    return Wrong("seconds", options.seconds, "positive, and at most 365d");
  }
  return absl::OkStatus();
}

absl::StatusOr<BenchReport> RunBench(const BenchOptions& options, BenchTarget& target, BenchTime& time,
                                     const BenchProgress& progress) {
  HENGE_RETURN_IF_ERROR(ValidateBenchOptions(options));
  return BenchRun(options, target, time, progress).Run();
}

}  // namespace henge::bench
