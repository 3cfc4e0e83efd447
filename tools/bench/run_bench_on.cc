#include "tools/bench/run_bench_on.h"

#include <algorithm>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "tools/bench/bench_report.h"

namespace henge::bench {
namespace {

absl::Status CheckNoErrors(const BenchReport& report) {
  uint64_t succeeded = 0, failed = 0;
  std::string first;
  for (const StageReport& stage : report.stages) {
    succeeded += stage.ops();
    failed += stage.errors();
    if (first.empty()) first = stage.stats.put.errors > 0 ? stage.stats.put.first_error : stage.stats.get.first_error;
  }
  if (failed == 0) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(failed, " of ", succeeded + failed, " requests failed, the first with ",
                                             first, ". Lower the load, or pass --allow-errors to measure failures"));
}

}  // namespace

absl::Status RunBenchOn(BenchTarget& target, const BenchFlags& flags, std::ostream& out, std::ostream& err,
                        bool progress) {
  const std::unique_ptr<BenchTime> time = MakeRealBenchTime();
  const absl::StatusOr<BenchReport> report =
      RunBench(flags.options, target, *time, flags.announce ? LineProgress(err) : TerminalProgress(err, progress));
  ClearProgress(err, progress && !flags.announce);
  if (!report.ok()) return report.status();
  if (flags.json) {
    out << ToJson(*report) << "\n";
  } else {
    WriteTable(*report, out);
  }
  const bool all_worked = std::all_of(report->stages.begin(), report->stages.end(),
                                      [](const StageReport& stage) { return stage.ops() > 0; });
  if (!all_worked) return absl::UnavailableError("a stage had no request that succeeded");
  return flags.allow_errors ? absl::OkStatus() : CheckNoErrors(*report);
}

}  // namespace henge::bench
