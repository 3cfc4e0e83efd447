// henge-sites-sim: runs worlds with two and three sites (docs/internals/TESTING.md).
//
//   henge-sites-sim A..B [--serial | --forced-home] [--bug NAME] [--log]
//
// Each seed runs in its own process, so that a crash ends only that seed.
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "tests/sim/sites/forced_world.h"
#include "tests/sim/sites/serial_world.h"
#include "tests/sim/sites/site_bugs.h"
#include "tests/sim/sites/site_world.h"

namespace henge::sim {
namespace {

constexpr int kViolationsShown = 3;  // The maximum number of violations that are printed for each invariant.

struct Sweep {
  uint64_t first = 0;
  uint64_t last = 0;
  SitePlan (*plan_of_seed)(uint64_t) = PlanOfSeed;
  SiteBug bug = SiteBug::kNone;
  bool shows_log = false;
};

std::optional<Sweep> ParseSweep(const std::vector<std::string>& words) {
  if (words.empty()) return std::nullopt;
  Sweep sweep;
  const std::vector<std::string> ends = absl::StrSplit(words[0], "..");
  if (!absl::SimpleAtoi(ends.front(), &sweep.first) || !absl::SimpleAtoi(ends.back(), &sweep.last)) return std::nullopt;
  for (size_t i = 1; i < words.size(); ++i) {
    if (words[i] == "--log") {
      sweep.shows_log = true;
      continue;
    }
    if (words[i] == "--serial" || words[i] == "--forced-home") {
      sweep.plan_of_seed = words[i] == "--serial" ? SerialPlanOfSeed : ForcedPlanOfSeed;
      continue;
    }
    if (words[i] != "--bug" || ++i == words.size()) return std::nullopt;
    const auto found = std::ranges::find(SiteBugs(), words[i], &SiteBugRow::name);
    if (found == SiteBugs().end()) return std::nullopt;
    sweep.bug = found->bug;
  }
  return sweep;
}

bool RunSeed(const Sweep& sweep, uint64_t seed) {
  const SitePlan plan = sweep.bug == SiteBug::kNone ? sweep.plan_of_seed(seed) : HabitatOf(sweep.bug, seed);
  const SiteRun run = RunSites(plan, sweep.shows_log);
  for (const std::string& line : run.log) std::cout << line << "\n";
  std::cout << "seed " << seed << (run.violations.empty() ? " is clean: " : " FAILS: ") << run.acks << " acks, "
            << run.checks << " checks, " << run.links.shipped_records << " records shipped, "
            << std::chrono::duration_cast<std::chrono::seconds>(run.time).count() << " s; " << Describe(plan) << "\n";
  std::map<std::string, int> shown;
  for (const Violation& found : run.violations) {
    if (++shown[found.invariant] <= kViolationsShown)
      std::cout << "  " << found.invariant << ": " << found.what << "\n";
  }
  return run.violations.empty();
}

int Main(const std::vector<std::string>& words) {
  const std::optional<Sweep> sweep = ParseSweep(words);
  if (!sweep.has_value()) {
    std::cerr << "usage: henge-sites-sim A..B [--serial | --forced-home] [--bug NAME] [--log]\nbugs:";
    for (const SiteBugRow& row : SiteBugs()) std::cerr << " " << row.name;
    std::cerr << "\n";
    return 2;
  }
  uint64_t failed = 0;
  for (uint64_t seed = sweep->first; seed <= sweep->last; ++seed) {
    std::cout.flush();
    const pid_t child = fork();
    if (child == 0) {
      const bool is_clean = RunSeed(*sweep, seed);
      std::cout.flush();
      _exit(is_clean ? 0 : 1);
    }
    int status = -1;
    if (child > 0) waitpid(child, &status, 0);
    if (!WIFEXITED(status)) std::cout << "seed " << seed << " FAILS: its process has crashed\n";
    failed += status == 0 ? 0 : 1;
  }
  std::cout << failed << " of " << sweep->last - sweep->first + 1 << " seeds have failed\n";
  return failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace henge::sim

int main(int argc, char** argv) { return henge::sim::Main({argv + 1, argv + argc}); }
