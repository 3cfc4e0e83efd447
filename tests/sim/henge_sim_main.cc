// henge-sim: runs seeds of the simulator, and prints for each failing seed the command that reproduces it.
//
//   henge-sim --seed N [--verbose]           one run, with its options and fingerprint
//   henge-sim --seeds A..B [--jobs J]        a sweep; every 20th seed runs twice, and its fingerprints must agree
//   henge-sim --seeds A..B --seconds S       starts no further seed after S seconds, and prints how many ran
//   henge-sim ... --profile churn|hot-keys   operators change the topology in every run
//   henge-sim ... --profile updates          clients only count up keys, under many faults
//   henge-sim ... --profile ranges           clients write, delete and list the keys under hash tags
//   henge-sim ... --profile plain-writes     clients put and delete without contexts, and count in a sloppy bucket
//   henge-sim ... --profile linearizable     clients use linearizable keys, locks and watches
//   henge-sim ... --profile typed            clients run Redis commands on a typed bucket
//   henge-sim ... --profile collections      the same, on sets, sorted sets, lists and streams
//   henge-sim ... --profile caches           the same, on a cache that evicts
//   henge-sim ... --profile everything       all kinds of bucket, operators' tasks and faults meet, and bytes take time
//   henge-sim ... --profile messages         clients publish, also in transactions, and each node has a subscriber
//   henge-sim ... --plant BUG                plants a bug: the sweep must then report violations
//   henge-sim ... --plant BUG --find N       runs the seeds that can show it, in its profile, until N have
//   henge-sim --bugs                         lists the bugs
//   henge-sim --seed N ... --shrink          makes a failing run smaller, and prints the --reduce that repeats it
//   henge-sim ... --require-coverage         fails if no seed of 500 or more hit one of the coverage marks
//
// Exit status: 0 clean, 1 usage, 127 a run crashed, 129 a violation, 130 a run is not deterministic, 131 a coverage
// mark was not hit.
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <climits>
#include <cstdio>
#include <cstring>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "platform/os/usable_cpu.h"
#include "tests/sim/everything/everything.h"
#include "tests/sim/hazard_marks.h"
#include "tests/sim/messages/messages.h"
#include "tests/sim/search/bug_habitat.h"
#include "tests/sim/search/shrink.h"
#include "tests/sim/world.h"

namespace henge::sim {
namespace {

constexpr int kExitUsage = 1, kExitCrash = 127, kExitViolation = 129, kExitNondeterminism = 130, kExitCoverage = 131;
constexpr uint64_t kDoubleRunEvery = 20;
// Some situations come up in one seed of a hundred. A sweep that its time ends before this many seeds may miss them.
constexpr uint64_t kSeedsForCoverage = 500;

struct Arguments {
  uint64_t first = 1, last = 1;
  int jobs = std::max(1, static_cast<int>(UsableCores()));
  std::chrono::seconds time_max{0};  // 0 = until all seeds have run
  bool verbose = false;
  bool single = false;
  bool require_coverage = false;
  std::string bug;
  std::string profile;
  bool shrink = false;
  std::vector<std::string> reductions;
  uint64_t finds = 0;
};

// What one job reports to its parent: the bytes of this struct, through a pipe.
struct Totals {
  uint64_t seeds = 0, acked = 0, mutations = 0, reads = 0, events = 0, crashes = 0, wipes = 0, partitions = 0;
  uint64_t sync_failures = 0, images = 0, siblings = 0, violations = 0, nondeterministic = 0, double_mints = 0,
           deaths = 0;
  uint64_t converged_alone = 0, wiped_whole = 0, repaired = 0, convergence_ms_max = 0;
  uint64_t acked_by_hints = 0, hint_images = 0, hints_refused = 0, hints_marked = 0, delivered_ms_max = 0;
  uint64_t plans = 0, turned_back = 0, members_left = 0, members_joined = 0, copies_checked = 0;
  uint64_t backups = 0, backups_judged = 0, backups_thin = 0, backups_restored = 0, records_refused = 0;
  uint64_t updates = 0, updates_in_doubt = 0;
  SequencedCounts sequenced;
  TypedCounts typed;
  uint64_t crashed = 0;                       // seeds whose process ended before its run did
  uint64_t marked[kHazardMarks.size()] = {};  // seeds that hit each mark
  Meetings meetings = {};
  uint64_t tablets_split = 0;
  uint64_t replicas_raised = 0, replicas_lowered = 0;  // seeds
  uint64_t range_pages = 0;
  ShopCounts shops = {};

  void Add(const Totals& o) {
    seeds += o.seeds, acked += o.acked, mutations += o.mutations, reads += o.reads, events += o.events;
    crashes += o.crashes, wipes += o.wipes, partitions += o.partitions, sync_failures += o.sync_failures;
    images += o.images, siblings += o.siblings, violations += o.violations, nondeterministic += o.nondeterministic;
    double_mints += o.double_mints, deaths += o.deaths;
    converged_alone += o.converged_alone, wiped_whole += o.wiped_whole, repaired += o.repaired;
    convergence_ms_max = std::max(convergence_ms_max, o.convergence_ms_max);
    acked_by_hints += o.acked_by_hints, hint_images += o.hint_images;
    hints_refused += o.hints_refused, hints_marked += o.hints_marked;
    delivered_ms_max = std::max(delivered_ms_max, o.delivered_ms_max);
    plans += o.plans, turned_back += o.turned_back, copies_checked += o.copies_checked;
    members_left += o.members_left, members_joined += o.members_joined;
    backups += o.backups, backups_judged += o.backups_judged, backups_thin += o.backups_thin;
    backups_restored += o.backups_restored, records_refused += o.records_refused;
    updates += o.updates, updates_in_doubt += o.updates_in_doubt, crashed += o.crashed;
    sequenced.answered += o.sequenced.answered, sequenced.refused += o.sequenced.refused;
    sequenced.unknown += o.sequenced.unknown, sequenced.grants += o.sequenced.grants;
    sequenced.watched_changes += o.sequenced.watched_changes;
    typed.Add(o.typed);
    meetings.Add(o.meetings);
    tablets_split += o.tablets_split;
    replicas_raised += o.replicas_raised, replicas_lowered += o.replicas_lowered;
    range_pages += o.range_pages;
    shops.Add(o.shops);
    for (size_t i = 0; i < kHazardMarks.size(); ++i) marked[i] += o.marked[i];
  }
};

bool ParseNumber(std::string_view text, uint64_t* out) {
  const char* end = text.data() + text.size();
  return !text.empty() && std::from_chars(text.data(), end, *out).ptr == end;
}

bool Parse(int argc, char** argv, Arguments* out) {
  for (int i = 1; i < argc; ++i) {
    const std::string flag = argv[i];
    const std::string value = i + 1 < argc ? argv[i + 1] : "";
    uint64_t number = 0;
    if (flag == "--verbose" || flag == "--shrink" || flag == "--require-coverage") {
      (flag == "--verbose" ? out->verbose : flag == "--shrink" ? out->shrink : out->require_coverage) = true;
      continue;
    }
    ++i;
    if (flag == "--seed" && ParseNumber(value, &number)) {
      out->first = out->last = number;
      out->single = true;
    } else if (const size_t dots = value.find(".."); flag == "--seeds" && dots != std::string::npos) {
      if (!ParseNumber(std::string_view(value).substr(0, dots), &out->first)) return false;
      if (!ParseNumber(std::string_view(value).substr(dots + 2), &out->last)) return false;
    } else if (flag == "--jobs" && ParseNumber(value, &number) && number > 0) {
      out->jobs = static_cast<int>(number);
    } else if (flag == "--seconds" && ParseNumber(value, &number) && number > 0) {
      out->time_max = std::chrono::seconds(number);
    } else if (flag == "--profile" && ParseProfile(value).has_value()) {
      out->profile = value;
    } else if (flag == "--plant" && ParsePlantedBug(value) != PlantedBug::kNone) {
      out->bug = value;
    } else if (flag == "--find" && ParseNumber(value, &number) && number > 0) {
      out->finds = number;
    } else if (flag == "--reduce") {
      out->reductions = absl::StrSplit(value, ',');
      WorldOptions any;
      if (!std::ranges::all_of(out->reductions, [&any](const auto& name) { return Reduce(name, &any); })) return false;
    } else {
      return false;
    }
  }
  return argc > 1 && out->first <= out->last && (out->single || !out->shrink) && (out->finds == 0 || !out->bug.empty());
}

WorldOptions OptionsOf(const Arguments& args, uint64_t seed) {
  WorldOptions options = WorldOptions::FromSeed(seed, ParseProfile(args.profile).value_or(Profile::kDrawn));
  options.bug = ParsePlantedBug(args.bug);
  for (const std::string& name : args.reductions) Reduce(name, &options);
  return options;
}

RunResult RunProfile(const WorldOptions& options, std::function<void(const std::string&)> show = nullptr) {
  if (options.is_messages) return RunMessages(MessagesPlan::FromSeed(options.seed, options.bug), std::move(show));
  if (!options.is_everything) return RunWorld(options, std::move(show));
  return RunEverything(EverythingPlan::FromSeed(options.seed, options.bug), std::move(show));
}

std::string Describe(const WorldOptions& options) {
  if (options.is_messages) return MessagesPlan::FromSeed(options.seed, options.bug).Describe();
  return options.is_everything ? EverythingPlan::FromSeed(options.seed, options.bug).Describe() : options.Describe();
}

void ShowViolations(const RunResult& result, const WorldOptions& options, const Arguments& args) {
  std::printf("seed %lu: %zu violation(s)\n  options: %s\n", result.seed, result.violations.size(),
              Describe(options).c_str());
  constexpr int kShownMax = 3;  // of each invariant
  std::map<std::string, int> shown;
  for (const Violation& v : result.violations) {
    if (++shown[v.invariant] <= kShownMax) std::printf("  %s: %s\n", v.invariant.c_str(), v.what.c_str());
  }
  std::printf("  reproduce: henge-sim --seed %lu --verbose%s%s%s%s%s%s\n", result.seed,
              args.profile.empty() ? "" : " --profile ", args.profile.c_str(), args.bug.empty() ? "" : " --plant ",
              args.bug.c_str(), args.reductions.empty() ? "" : " --reduce ",
              absl::StrJoin(args.reductions, ",").c_str());
  std::fflush(stdout);
}

Totals RunSeed(const Arguments& args, uint64_t seed) {
  const WorldOptions options = OptionsOf(args, seed);
  MarkCollector marks;
  const RunResult r = RunProfile(options, [&marks, verbose = args.verbose](const std::string& line) {
    marks.OnLine(line);
    if (verbose) std::fprintf(stderr, "%s\n", line.c_str());
  });
  Totals t{1,
           r.acked,
           r.mutations,
           r.reads,
           r.events,
           r.crashes,
           r.wipes,
           r.partitions,
           r.sync_failures,
           r.images_inspected,
           r.siblings_seen,
           r.violations.size() > 0,
           0,
           r.double_mints,
           r.deaths,
           r.converged_alone,
           r.wiped_whole,
           r.repaired,
           static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(r.convergence).count()),
           r.acked_by_hints,
           r.hint_images_inspected,
           r.handoff.refused_full,
           r.handoff.marked,
           static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(r.handoff.delivered).count()),
           r.moves_committed,
           r.moves_turned_back,
           r.members_left,
           r.members_joined,
           r.copies_checked,
           r.backups.taken,
           r.backups.judged,
           r.backups.thin,
           r.backups.restored,
           r.backups.refused,
           r.updates.applied,
           r.updates.in_doubt,
           r.sequenced,
           r.typed};
  for (size_t i = 0; i < kHazardMarks.size(); ++i) t.marked[i] = marks.Hit(i) ? 1 : 0;
  t.meetings = r.meetings;
  t.tablets_split = r.tablets_split;
  t.replicas_raised = r.replicas_raised > 0 ? 1 : 0;
  t.replicas_lowered = r.replicas_lowered > 0 ? 1 : 0;
  t.range_pages = r.ranges_checked;
  t.shops = r.shops;
  if (!r.violations.empty()) ShowViolations(r, options, args);
  if (args.single) std::printf("seed %lu: %s\nfingerprint %016lx\n", seed, Describe(options).c_str(), r.fingerprint);
  if (args.single || seed % kDoubleRunEvery == 0) {
    const RunResult again = RunProfile(options);
    if (again.fingerprint != r.fingerprint) {
      std::printf("seed %lu: not deterministic: fingerprints %016lx and %016lx\n", seed, r.fingerprint,
                  again.fingerprint);
      t.nondeterministic = 1;
    }
  }
  return t;
}

// One seed in a process of its own, so that a crash ends no other seed.
struct Job {
  uint64_t seed = 0;
  int pipe = -1;  // brings its Totals
};

// False if the system makes no further process.
bool StartJob(const Arguments& args, uint64_t seed, std::map<pid_t, Job>* jobs) {
  int ends[2];
  if (pipe(ends) != 0) return false;
  std::fflush(nullptr);
  const pid_t pid = fork();
  if (pid == 0) {
    const Totals totals = RunSeed(args, seed);
    const bool sent = write(ends[1], &totals, sizeof totals) == static_cast<ssize_t>(sizeof totals);
    std::fflush(nullptr);
    _exit(sent ? 0 : kExitCrash);
  }
  close(ends[1]);
  if (pid > 0) (*jobs)[pid] = {seed, ends[0]};
  if (pid < 0) close(ends[0]);
  return pid > 0;
}

// Waits until one of the `jobs` has ended.
Totals AwaitJob(const Arguments& args, std::map<pid_t, Job>* jobs) {
  static_assert(sizeof(Totals) <= PIPE_BUF, "a job must end before anybody reads its pipe");
  int status = 0;
  const auto ended = jobs->extract(wait(&status));
  HENGE_CHECK(!ended.empty());
  const Job job = ended.mapped();
  Totals totals;
  const bool got = read(job.pipe, &totals, sizeof totals) == static_cast<ssize_t>(sizeof totals);
  close(job.pipe);
  if (got && status == 0) return totals;
  RunResult crash;
  crash.seed = job.seed;
  crash.violations.push_back({"crash", WIFSIGNALED(status) ? absl::StrCat("the run got signal ", WTERMSIG(status))
                                                           : absl::StrCat("exit status ", WEXITSTATUS(status))});
  ShowViolations(crash, OptionsOf(args, job.seed), args);
  return {.seeds = 1, .crashed = 1};
}

// Runs the seeds in their order, while there is time.
Totals RunSeeds(const Arguments& args) {
  const auto started = std::chrono::steady_clock::now();
  Totals all;
  std::map<pid_t, Job> jobs;
  for (uint64_t seed = args.first; seed <= args.last; ++seed) {
    if (std::cmp_equal(jobs.size(), args.jobs)) all.Add(AwaitJob(args, &jobs));
    if (args.time_max.count() > 0 && std::chrono::steady_clock::now() - started >= args.time_max) break;
    if (StartJob(args, seed, &jobs)) continue;
    std::perror("henge-sim can't start the process for a seed");
    ++all.crashed;
    break;
  }
  while (!jobs.empty()) all.Add(AwaitJob(args, &jobs));
  return all;
}

// Prints the coverage marks. Returns how many of them no seed hit.
int ShowMarks(const Totals& all) {
  std::printf("coverage marks, and how many seeds hit each:\n");
  int missed = 0;
  for (size_t i = 0; i < kHazardMarks.size(); ++i) {
    const HazardMark& mark = kHazardMarks[i];
    std::printf("  %s  %-24s %7lu  %s\n", mark.hazard, mark.event, all.marked[i], mark.situation);
    missed += all.marked[i] == 0 ? 1 : 0;
  }
  return missed;
}

// Returns how many pairs have never met.
int ShowEverything(const Totals& all) {
  const std::vector<std::string> pairs = all.meetings.NeverMet();
  std::printf("%lu of %lu commands answered; %lu backups, %lu restores, %lu moves, %lu tablets split; %lu events\n",
              all.acked, all.mutations, all.backups, all.backups_restored, all.plans, all.tablets_split, all.events);
  std::printf("N rose in %lu seeds, and fell in %lu\n", all.replicas_raised, all.replicas_lowered);
  std::printf("pairs that never met: %s\n", pairs.empty() ? "none" : absl::StrJoin(pairs, " ").c_str());
  return static_cast<int>(pairs.size());
}

// Returns how many hazards were not reached.
int ShowTotals(const Totals& all) {
  std::printf("acked %lu of %lu mutations, %lu reads (%lu with siblings), %lu minted twice, %lu events\n", all.acked,
              all.mutations, all.reads, all.siblings, all.double_mints, all.events);
  std::printf(
      "faults: %lu crashes and kills, %lu wipes, %lu partitions, %lu failed syncs; %lu disk images inspected; "
      "%lu members believed dead\n",
      all.crashes, all.wipes, all.partitions, all.sync_failures, all.images, all.deaths);
  std::printf(
      "anti-entropy: %lu runs converged without reads (%lu with a wiped disk) within %lu ms, %lu records repaired\n",
      all.converged_alone, all.wiped_whole, all.convergence_ms_max, all.repaired);
  std::printf(
      "hints: %lu acks counted one, %lu of these checked on the disks; %lu refused by full stores, %lu replaced by "
      "dirty marks; the last was delivered %lu ms after the heal at most\n",
      all.acked_by_hints, all.hint_images, all.hints_refused, all.hints_marked, all.delivered_ms_max);
  std::printf(
      "topology: %lu plans committed, %lu times turned back, %lu members joined, %lu left; %lu new copies of keys "
      "checked\n",
      all.plans, all.turned_back, all.members_joined, all.members_left, all.copies_checked);
  std::printf("N rose in %lu seeds, and fell in %lu\n", all.replicas_raised, all.replicas_lowered);
  std::printf(
      "backups: %lu taken, %lu sets of parts judged (%lu with thin ranges), %lu restores, %lu records refused\n",
      all.backups, all.backups_judged, all.backups_thin, all.backups_restored, all.records_refused);
  std::printf("updates: %lu applied, %lu in doubt\n", all.updates, all.updates_in_doubt);
  if (all.range_pages > 0) std::printf("ranges: %lu pages judged\n", all.range_pages);
  std::printf("linearizable keys: %lu answered, %lu refused, %lu unknown; %lu locks granted; %lu changes watched\n",
              all.sequenced.answered, all.sequenced.refused, all.sequenced.unknown, all.sequenced.grants,
              all.sequenced.watched_changes);
  std::printf(
      "typed keys: %lu exclusive replies, %lu others, %lu refused, %lu unknown; %lu folds; %lu hits of caches; "
      "%lu long jobs; %lu swaps\n",
      all.typed.exclusive, all.typed.alone, all.typed.refused, all.typed.unknown, all.typed.folds, all.typed.hits,
      all.typed.long_jobs, all.typed.swaps);
  return ShowMarks(all);
}

int Sweep(const Arguments& args) {
  const auto started = std::chrono::steady_clock::now();
  const Totals all = RunSeeds(args);
  const double took = std::chrono::duration<double>(std::chrono::steady_clock::now() - started).count();
  std::printf("%lu of %lu seeds in %.1f s: %.1f seeds/s on %d jobs\n", all.seeds, args.last - args.first + 1, took,
              static_cast<double>(all.seeds) / took, args.jobs);
  std::printf("%s", all.shops.Describe().c_str());
  int missed = 0;
  if (ParseProfile(args.profile) == Profile::kMessages) {
    std::printf("%lu of %lu messages acknowledged; %lu events\n", all.acked, all.mutations, all.events);
  } else {
    missed = ParseProfile(args.profile) == Profile::kEverything ? ShowEverything(all) : ShowTotals(all);
  }
  std::printf("seeds with violations: %lu, not deterministic: %lu, crashed: %lu\n", all.violations,
              all.nondeterministic, all.crashed);
  if (all.crashed > 0) return kExitCrash;
  if (all.violations > 0) return kExitViolation;
  if (all.nondeterministic > 0) return kExitNondeterminism;
  if (missed > 0 && args.require_coverage && all.seeds >= kSeedsForCoverage) {
    std::printf("%d hazards were not reached: run more seeds, or add a provocation\n", missed);
    return kExitCoverage;
  }
  return 0;
}

// The invariants that a run violates, in their order, or "crash". It runs in a process of its own.
std::vector<std::string> ViolatedBy(const WorldOptions& options) {
  int ends[2];
  HENGE_CHECK(pipe(ends) == 0);
  std::fflush(nullptr);
  const pid_t pid = fork();
  HENGE_CHECK(pid >= 0);
  if (pid == 0) {
    std::set<std::string> told;
    for (const Violation& v : RunProfile(options).violations) {
      if (told.insert(v.invariant).second) dprintf(ends[1], "%s ", v.invariant.c_str());
    }
    _exit(0);
  }
  close(ends[1]);
  int status = 0;
  waitpid(pid, &status, 0);
  std::string names(PIPE_BUF, '\0');
  names.resize(std::max<ssize_t>(0, read(ends[0], names.data(), names.size())));
  close(ends[0]);
  if (status != 0) return {"crash"};
  return absl::StrSplit(names, ' ', absl::SkipEmpty());
}

int FindBug(const Arguments& args) {
  const PlantedBug bug = ParsePlantedBug(args.bug);
  const Profile profile = ParseProfile(args.profile).value_or(ProfileFor(bug));
  uint64_t finds = 0, runs = 0;
  for (uint64_t seed = args.first; seed <= args.last && finds < args.finds; ++seed) {
    WorldOptions options = WorldOptions::FromSeed(seed, profile);
    if (!CanShow(bug, profile, options)) continue;
    options.bug = bug;
    ++runs;
    const std::vector<std::string> violated = ViolatedBy(options);
    if (violated.empty()) continue;
    std::printf("seed %lu, run %lu: %s\n", seed, std::exchange(runs, 0), absl::StrJoin(violated, " ").c_str());
    ++finds;
  }
  return finds > 0 ? kExitViolation : 0;
}

int ShrinkSeed(Arguments args) {
  const WorldOptions whole = OptionsOf(args, args.first);
  const std::vector<std::string> violated = ViolatedBy(whole);
  if (violated.empty()) {
    std::printf("seed %lu does not fail, so there is nothing to shrink\n", args.first);
    return 0;
  }
  std::printf("shrinking seed %lu for as long as it shows %s\n  options: %s\n", args.first, violated[0].c_str(),
              whole.Describe().c_str());
  const auto fails = [&violated](const WorldOptions& smaller) {
    return std::ranges::count(ViolatedBy(smaller), violated[0]) > 0;
  };
  for (std::string& name : Shrink(whole, fails)) args.reductions.push_back(std::move(name));
  args.single = false;
  const Totals left = RunSeeds(args);
  if (left.crashed > 0) return kExitCrash;
  std::printf("%lu mutations, %lu reads and %lu events are left\n", left.mutations, left.reads, left.events);
  return kExitViolation;
}

int Main(int argc, char** argv) {
  if (argc == 2 && argv[1] == std::string_view("--bugs")) return std::puts(PlantedBugNames().c_str()) < 0;
  Arguments args;
  if (!Parse(argc, argv, &args)) {
    std::fprintf(
        stderr,
        "usage: henge-sim --seed N | --seeds A..B [--jobs J] [--seconds S] [--verbose] [--profile churn|"
        "hot-keys|updates|ranges|plain-writes|linearizable|typed|collections|caches|swaps|everything|messages] "
        "[--plant BUG [--find N]] [--require-coverage] [--reduce NAMES]\n"
        "       henge-sim --seed N ... --shrink\n  BUG: %s\n",
        PlantedBugNames().c_str());
    return kExitUsage;
  }
  if (args.single) args.jobs = 1;
  return args.shrink ? ShrinkSeed(args) : args.finds > 0 ? FindBug(args) : Sweep(args);
}

}  // namespace
}  // namespace henge::sim

int main(int argc, char** argv) { return henge::sim::Main(argc, argv); }
