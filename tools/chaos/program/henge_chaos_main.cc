// henge-chaos: faults on real processes under load, as charts and verdicts.
//
//   henge-chaos [--fault kill|pause|isolate|split|partial|one-way|moves|growth|disks|all] [--seconds N] [--clients N]
//               [--keys N] [--seed N] [--patience-ms N] [--pause-ms N] [--tls] [--json FILE]
//
// Runs five henged on loopback, with a proxy on each link between them, under load all the time. A third of the seconds
// passes before the fault, half during it, the rest after the heal. With --patience-ms 0 the SDK waits for a silent
// node until the deadline; the faults pause and isolate show what that costs. With --pause-ms each client pauses after
// a call. With --tls all connections are encrypted. Exit status: 0 if all claims hold, 1 if not, 2 if the run could not
// be made.
#include <algorithm>
#include <cstdio>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "platform/tls/openssl_exit.h"
#include "tools/chaos/program/fault_report.h"
#include "tools/chaos/program/fault_run.h"

namespace henge::chaos {
namespace {

constexpr int kSecondsMin = 12;
constexpr int kSecondsMax = 3600;
constexpr int kSecondsAfterMax = 10;
constexpr std::chrono::seconds kConvergenceOfDisks{120};  // a node has to copy all its data

struct Options {
  std::vector<Fault> faults = AllFaults();
  int seconds = 60;
  FaultRunOptions run;
  std::string json_file;
};

bool Set(const std::string& flag, const std::string& value, Options* options) {
  if (flag == "--fault") {
    if (value == "all") return true;
    const std::optional<Fault> fault = FaultNamed(value);
    if (fault.has_value()) options->faults = {*fault};
    return fault.has_value();
  }
  if (flag == "--json") {
    options->json_file = value;
    return true;
  }
  int number = 0;
  if (!absl::SimpleAtoi(value, &number) || number < 0) return false;
  if (flag == "--patience-ms") {
    options->run.load.patience = Millis(number);
    return true;
  }
  if (flag == "--pause-ms") {
    options->run.load.pause = Millis(number);
    return true;
  }
  if (number == 0) return false;
  if (flag == "--seconds") {
    options->seconds = number;
    return number >= kSecondsMin && number <= kSecondsMax;
  }
  if (flag == "--clients") {
    options->run.load.clients = number;
  } else if (flag == "--keys") {
    options->run.keys = number;
  } else if (flag == "--seed") {
    options->run.load.seed = static_cast<uint64_t>(number);
  } else {
    return false;
  }
  return true;
}

bool Parse(int argc, char** argv, Options* options) {
  for (int i = 1; i < argc; ++i) {
    if (argv[i] == std::string_view("--tls")) {
      options->run.tls = true;
      continue;
    }
    if (i + 1 == argc || !Set(argv[i], argv[i + 1], options)) return false;
    ++i;
  }
  const int after = std::min(options->seconds / 6, kSecondsAfterMax);
  options->run.during = std::chrono::seconds(options->seconds / 2);
  options->run.after = std::chrono::seconds(after);
  options->run.before = std::chrono::seconds(options->seconds - options->seconds / 2 - after);
  return true;
}

int RunAll(const Options& options) {
  bool good = true;
  std::vector<std::string> json;
  std::string summary;
  for (const Fault fault : options.faults) {
    FaultRunOptions run = options.run;
    run.fault = fault;
    if (fault == Fault::kDisks) run.convergence = kConvergenceOfDisks;
    const absl::StatusOr<FaultReport> report = RunFault(run);
    if (!report.ok()) {
      std::fprintf(stderr, "henge-chaos: fault %s: %s\n", std::string(NameOf(fault)).c_str(),
                   report.status().ToString().c_str());
      return 2;
    }
    const std::string verdict = VerdictOf(*report);
    std::printf("%s%s\n", ChartOf(*report).c_str(), verdict.c_str());
    std::fflush(stdout);
    summary += verdict;
    json.push_back(JsonOf(*report));
    good &= report->safe() && (report->ops_detected == 0 || report->flat());
  }
  if (options.faults.size() > 1) std::printf("all faults:\n%s", summary.c_str());
  if (!options.json_file.empty()) {
    std::ofstream file(options.json_file);
    file << "[" << absl::StrJoin(json, ",\n") << "]\n";
    if (!file.flush()) {
      std::fprintf(stderr, "henge-chaos: can't write %s\n", options.json_file.c_str());
      return 2;
    }
  }
  return good ? 0 : 1;
}

}  // namespace
}  // namespace henge::chaos

int main(int argc, char** argv) {
  henge::SkipOpensslCleanupAtExit();
  henge::chaos::Options options;
  if (!henge::chaos::Parse(argc, argv, &options)) {
    std::fprintf(stderr,
                 "usage: henge-chaos [--fault kill|pause|isolate|split|partial|one-way|moves|growth|disks|all]\n"
                 "                   [--seconds 12..3600] [--clients N] [--keys N] [--seed N] [--patience-ms N]\n"
                 "                   [--pause-ms N] [--tls] [--json FILE]\n");
    return 2;
  }
  return henge::chaos::RunAll(options);
}
