// `henge chaos list` and `henge chaos run`: list the fault scenarios (drills), and run one under load.
#include <CLI/App.hpp>
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <mutex>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/nearest_name.h"
#include "core/base/quantity.h"
#include "core/base/status_macros.h"
#include "tools/chaos/cluster/compose_cluster.h"
#include "tools/chaos/cluster/redis_cluster.h"
#include "tools/chaos/drills/drill_run.h"
#include "tools/chaos/history/history_reader.h"
#include "tools/cli/chaos/chaos_commands.h"
#include "tools/cli/common/on_interrupt.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

constexpr int kDrillSecondsMax = 7200;  // Bounds a drill's length, because the check holds the whole history in memory.
constexpr int kDrillNodes = 5;
// Drills with several sites use fewer nodes and less load. All sites run on one machine, and an overload would distort
// the measured delay between them.
constexpr int kDrillNodesPerSite = 3;
constexpr int kDrillClientsPerSite = 2;
constexpr int kSiteDrillRate = 200;
constexpr int kDrillClientsMax = 64;
constexpr int kDrillRateMax = 1'000'000;
// Bounds the time without faults at the start and at the end of a drill.
constexpr chaos::Micros kCalmTimeMax = std::chrono::seconds(10);
// The width, in characters, of the throughput bar for the best second before the faults.
constexpr uint64_t kMeterBarWidth = 16;

struct DrillFlags {
  std::string drill;
  std::vector<std::string> workloads;
  std::string protocol = "both";
  std::string target = "henge";
  std::string compose;
  std::vector<std::string> redis_settings;
  std::string henged;
  std::string logs;
  int nodes = 0;  // 0 selects the drill's default.
  int seconds = 20;
  int seed = 1;
  int clients = 0;
  int rate = 600;
  bool rate_given = false;
  bool tls = false;
  VerdictFiles files;

  bool on_redis() const { return target == "redis"; }
  int NodesFor(const chaos::Drill& of) const {
    return nodes > 0 ? nodes : of.sites > 1 ? kDrillNodesPerSite : kDrillNodes;
  }
};

template <class Rows>
absl::Status NoSuchRow(const char* kind, const std::string& name, const Rows& rows) {
  std::vector<std::string> known;
  known.reserve(rows.size());
  for (const auto& row : rows) known.emplace_back(row.name);
  const std::string near = NearestName(name, known);
  return absl::InvalidArgumentError(
      absl::StrCat("there is no ", kind, " '", Escape(name), "'",
                   near.empty() ? ": see 'henge chaos list'" : "; did you mean " + near + "?"));
}

// Returns why `workload` can't run in this drill, or "" if it can.
std::string WhyUnfit(const chaos::Workload& workload, const DrillFlags& flags, const chaos::Drill& drill) {
  const std::string protocol = workload.protocol == chaos::Protocol::kGrpc ? "grpc" : "resp";
  if (flags.on_redis() && protocol == "grpc") return "needs gRPC, which Redis doesn't speak";
  if (flags.protocol != "both" && flags.protocol != protocol) return "doesn't run with --protocol " + flags.protocol;
  if (workload.needs_sites && drill.sites == 1) return "needs a drill with several sites";
  const bool is_local =
      workload.bucket == chaos::BucketUse::kLinearizable || workload.bucket == chaos::BucketUse::kCached;
  if (is_local && drill.sites > 1) return "needs a kind of bucket that sites can't share";
  if (drill.loses_site && protocol == "grpc")
    return "needs gRPC, and only Redis clients change their site in this drill";
  if (drill.loses_site && workload.model == chaos::Model::kBank)
    return "has no promise after a loss, which may leave half of a transaction";
  const bool votes = workload.bucket != chaos::BucketUse::kVersioned && workload.bucket != chaos::BucketUse::kTyped;
  return votes && !drill.keeps_votes ? "has no promise after an old disk, whose node has forgotten its votes" : "";
}

absl::StatusOr<std::vector<chaos::Workload>> ChooseWorkloads(const DrillFlags& flags, const chaos::Drill& drill) {
  std::set<std::string> names(flags.workloads.begin(), flags.workloads.end());
  if (names.empty() && flags.on_redis()) names = {"counters", "sets"};
  const bool all = names.erase("all") > 0 || names.empty();
  std::vector<chaos::Workload> chosen;
  for (const chaos::Workload& workload : chaos::AllWorkloads()) {
    if ((all || names.contains(workload.name)) && WhyUnfit(workload, flags, drill).empty()) chosen.push_back(workload);
  }
  for (const std::string& name : names) {
    const auto named = [&name](const chaos::Workload& workload) { return workload.name == name; };
    if (std::ranges::any_of(chosen, named)) continue;
    const auto known = std::ranges::find_if(chaos::AllWorkloads(), named);
    if (known == chaos::AllWorkloads().end()) return NoSuchRow("workload", name, chaos::AllWorkloads());
    return absl::InvalidArgumentError(absl::StrCat("the workload ", name, " ", WhyUnfit(*known, flags, drill)));
  }
  if (chosen.empty())
    return absl::InvalidArgumentError(
        absl::StrCat("the drill ", drill.name, " has no workload with --protocol ", flags.protocol));
  return chosen;
}

absl::StatusOr<chaos::DrillOptions> PlanDrill(const DrillFlags& flags) {
  const chaos::Drill* drill = chaos::FindDrill(flags.drill);
  if (drill == nullptr) return NoSuchRow("drill", flags.drill, chaos::AllDrills());
  if (flags.on_redis() && (flags.tls || !flags.henged.empty() || flags.protocol == "grpc")) {
    return absl::InvalidArgumentError("--tls, --henged and --protocol grpc don't go with --target redis");
  }
  if (!flags.on_redis() && !flags.redis_settings.empty())
    return absl::InvalidArgumentError("--redis-setting needs --target redis");
  chaos::DrillOptions options{.drill = drill,
                              .offers = !flags.compose.empty() ? chaos::Needs::kNodes
                                        : flags.on_redis()     ? chaos::Needs::kProxies
                                                               : chaos::Needs::kPreload};
  if (drill->needs > options.offers) {
    return absl::InvalidArgumentError(absl::StrCat("the drill ", drill->name,
                                                   " needs a local cluster of Henge: leave out ",
                                                   flags.on_redis() ? "--target" : "--compose"));
  }
  const int nodes = flags.NodesFor(*drill);
  if (nodes < drill->nodes_least) {
    return absl::InvalidArgumentError(
        absl::StrCat("the drill ", drill->name, " needs --nodes ", drill->nodes_least, " or more"));
  }
  const int usual_clients = drill->sites == 1 || drill->at_home ? nodes : kDrillClientsPerSite * drill->sites;
  options.load = {.clients = flags.clients == 0 ? usual_clients : flags.clients,
                  .rate = flags.rate_given || drill->sites == 1 ? flags.rate : kSiteDrillRate,
                  .seed = static_cast<uint64_t>(flags.seed),
                  .at_home = drill->at_home};
  HENGE_ASSIGN_OR_RETURN(options.load.workloads, ChooseWorkloads(flags, *drill));
  const chaos::Micros whole = std::chrono::seconds(flags.seconds);
  options.before = options.after = std::min(whole / 5, kCalmTimeMax);
  options.during = whole - options.before - options.after;
  HENGE_RETURN_IF_ERROR(CheckVerdictFiles(flags.files, /*writes_history=*/true));
  if (std::error_code error; !flags.logs.empty() && !std::filesystem::create_directories(flags.logs, error) && error) {
    return absl::InvalidArgumentError(
        absl::StrCat("can't make the directory ", Escape(flags.logs), ": ", error.message()));
  }
  return options;
}

std::unique_ptr<chaos::Cluster> ClusterFor(const DrillFlags& flags, const chaos::Drill& drill) {
  if (!flags.compose.empty()) return std::make_unique<chaos::ComposeCluster>(flags.compose);
  const int nodes = flags.NodesFor(drill);
  if (flags.on_redis()) {
    return std::make_unique<chaos::RedisCluster>(
        chaos::RedisClusterOptions{nodes, chaos::FirstVictim(flags.seed, nodes), flags.redis_settings});
  }
  // The nodes share one machine, so they get small buffers. Small buffers also make them flush and compact within the
  // short time of a drill.
  chaos::LocalClusterOptions options{
      .henged = flags.henged,
      .nodes = nodes,
      .sites = drill.sites,
      .machine_faults = drill.needs == chaos::Needs::kPreload || flags.drill == "random",
      .tls = flags.tls,
      .node_flags = {"--store-block-cache=8MiB", "--store-record-cache=4MiB", "--store-write-buffer=2MiB"}};
  if (drill.node_flag != nullptr) options.node_flags.emplace_back(drill.node_flag);
  options.link_bytes_per_second = drill.link_bytes_per_second;
  options.backups = true;
  return std::make_unique<chaos::LocalCluster>(std::move(options));
}

// Prints one line for each second, so that the terminal keeps the whole chart.
class LiveMeter {
 public:
  void Show(std::ostream& out, int second, const chaos::SecondRow& row, const std::string& events) {
    if (second == 1) out << "second  served  failed   p99 ms\n";
    is_calm_ &= events.empty();
    if (is_calm_ || second == 1) scale_ = std::max(scale_, row.ok);
    const uint64_t widest = kMeterBarWidth * 5 / 4;
    std::string bar(std::min(widest, (row.ok * kMeterBarWidth + scale_ / 2) / scale_), '#');
    if (!events.empty()) bar.resize(widest + 1, ' ');
    out << absl::StrFormat("%6d %7d %7d %8.1f  %s%s\n", second, row.ok, row.failed_reads + row.failed_writes,
                           row.p99_ms, bar, events)
        << std::flush;
  }

 private:
  uint64_t scale_ = 1;
  bool is_calm_ = true;
};

absl::Status CopyIfWanted(const std::string& from, const std::string& to) {
  return WriteIfWanted(to, [&from](OutputFile& file) {
    std::ifstream in(from);
    for (std::string line; std::getline(in, line);) file.Append(line + '\n');
  });
}

absl::Status KeepNodeLogs(const chaos::Sandbox& sandbox, const std::filesystem::path& directory) {
  if (directory.empty()) return absl::OkStatus();
  std::error_code error;
  for (std::filesystem::directory_iterator file(sandbox.directory(), error), end; !error && file != end;
       file.increment(error)) {
    if (file->path().extension() == ".log")
      HENGE_RETURN_IF_ERROR(CopyIfWanted(file->path(), directory / file->path().filename()));
  }
  return absl::OkStatus();
}

ExitCode RunOneDrill(Context& context, const DrillFlags& flags) {
  absl::StatusOr<chaos::DrillOptions> options = PlanDrill(flags);
  if (!options.ok()) return context.Fail(options.status());
  const std::unique_ptr<chaos::Cluster> cluster = ClusterFor(flags, *options->drill);
  chaos::Sandbox& sandbox = cluster->sandbox();
  // The interrupt handler locks this mutex and never releases it, so that the failures caused by its clean-up are not
  // printed.
  std::mutex messages;
  const OnInterrupt clean_up([&] {
    messages.lock();
    context.Say("interrupted: healing and cleaning up, without a verdict");
    sandbox.Remove();
  });
  options->on_phase = [&](const std::string& phase) {
    const std::lock_guard lock(messages);
    context.Say(phase);
  };
  options->on_second = [&, meter = LiveMeter()](const auto&... second) mutable {
    const std::lock_guard lock(messages);
    meter.Show(context.err(), second...);
  };
  const absl::StatusOr<chaos::DrillResult> result = RunDrill(*cluster, *options);
  const std::lock_guard lock(messages);
  absl::Status kept = KeepNodeLogs(sandbox, flags.logs);
  if (!result.ok()) return FailWithoutVerdict(context, result.status());
  kept.Update(CopyIfWanted(result->history_path, flags.files.history));
  const absl::StatusOr<chaos::History> history = chaos::ReadHistory(result->history_path);
  sandbox.Remove();
  if (!history.ok()) return FailWithoutVerdict(context, history.status());
  const ExitCode verdict = PrintVerdict(context, *history, flags.files);
  const ExitCode otherwise = kept.ok() ? ExitCode::kOk : FailWithoutVerdict(context, kept);
  return verdict == ExitCode::kOk ? otherwise : verdict;
}

ExitCode ListDrills(Context& context) {
  Json json = {{"ok", true}, {"drills", Json::array()}, {"workloads", Json::array()}};
  Table drills({{"DRILL"}, {"ALSO ON"}, {"WHAT HAPPENS"}});
  for (const chaos::Drill& drill : chaos::AllDrills()) {
    const bool compose = drill.needs <= chaos::Needs::kNodes;
    const bool redis = drill.needs <= chaos::Needs::kProxies;
    drills.AddRow({drill.name, compose ? "redis, compose" : redis ? "redis" : "", drill.description});
    json["drills"].push_back(
        {{"name", drill.name}, {"description", drill.description}, {"compose", compose}, {"redis", redis}});
  }
  Table workloads({{"WORKLOAD"}, {"PROTOCOL"}, {"BUCKET"}, {"WHAT CLIENTS DO"}});
  for (const chaos::Workload& one : chaos::AllWorkloads()) {
    workloads.AddRow({one.name, NameOf(one.protocol), NameOf(one.bucket), one.description});
    json["workloads"].push_back({{"name", one.name},
                                 {"protocol", NameOf(one.protocol)},
                                 {"bucket", NameOf(one.bucket)},
                                 {"description", one.description}});
  }
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(json) << '\n';
  } else {
    drills.Print(context.out());
    workloads.Print(context.out() << '\n');
  }
  return ExitCode::kOk;
}

}  // namespace

void DeclareDrillCommands(CLI::App& group, Action& chosen) {
  AddSubcommand(group, "list", "List the drills and the workloads", chosen, ListDrills);
  auto flags = std::make_shared<DrillFlags>();
  CLI::App& run = AddSubcommand(group, "run", "Start a cluster, break it under load, and check what its clients saw",
                                chosen, [flags](Context& context) { return RunOneDrill(context, *flags); });
  const auto add_number = [&run](const char* name, int& number, const char* help, int least, int most) {
    run.add_option(name, number, help)
        ->type_name("N")
        ->transform(CLI::Validator(ReadWholeNumber, ""))
        ->check(CLI::Range(least, most));
  };
  run.add_option("DRILL", flags->drill, "What happens to the cluster: see 'henge chaos list'")->required();
  run.add_option("--workload", flags->workloads, "What clients do, separated by commas; by default all")
      ->type_name("NAME")
      ->delimiter(',')
      ->allow_extra_args(false);
  run.add_option("--protocol", flags->protocol, "What clients speak")->check(CLI::IsMember({"grpc", "resp", "both"}));
  add_number("--nodes", flags->nodes, "How many nodes; by default 5, or 3 at each site", 3, chaos::kClusterNodesMax);
  add_number("--seconds", flags->seconds, "How long clients work", 3, kDrillSecondsMax);
  add_number("--seed", flags->seed, "Decides the faults and the clients' choices", 0, INT32_MAX);
  add_number("--clients", flags->clients, "For each workload and protocol; by default one per node, or two per site", 1,
             kDrillClientsMax);
  add_number("--rate", flags->rate, "Steps per second of all clients together, 200 with sites; 0 for no limit", 0,
             kDrillRateMax);
  run.get_option("--rate")->each([flags](const std::string&) { flags->rate_given = true; });
  run.add_option("--history", flags->files.history, "Keep the history of all operations")->type_name("FILE");
  AddVerdictOptions(run, flags->files);
  run.add_option("--logs", flags->logs, "Keep the nodes' logs")->type_name("DIR");
  run.add_flag("--tls", flags->tls, "Encrypt all connections");
  run.add_option("--henged", flags->henged, "The program of the nodes; by default the one beside this program")
      ->type_name("FILE");
  run.add_option("--target", flags->target, "The servers; redis is a primary with replicas and Sentinel")
      ->check(CLI::IsMember({"henge", "redis"}));
  run.add_option("--redis-setting", flags->redis_settings, "A further line of redis.conf; may be repeated")
      ->type_name("LINE")
      ->allow_extra_args(false);
  run.add_option("--compose", flags->compose, "Break this Compose project, which was started with HENGE_CHAOS=yes")
      ->type_name("PROJECT")
      ->excludes("--nodes", "--target", "--tls", "--henged", "--logs");
}

}  // namespace henge::cli
