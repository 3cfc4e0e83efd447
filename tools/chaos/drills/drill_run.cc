#include "tools/chaos/drills/drill_run.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <thread>
#include <utility>

#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "tools/chaos/cluster/convergence.h"

namespace henge::chaos {
namespace {

// Reports the clients' results for each second, and records the resources that the nodes' processes use.
class Meter {
 public:
  Meter(Cluster& cluster, Recorder& recorder, const DrillOptions& options)
      : cluster_(cluster), recorder_(recorder), options_(options), thread_([this] { Run(); }) {}
  ~Meter() { stop_.Set({}); }

  void Announce(const std::string& event) {
    const std::lock_guard lock(mutex_);
    absl::StrAppend(&events_, events_.empty() ? "" : "; ", event);
  }

 private:
  void Run() {
    const Micros began = recorder_.Now();
    for (int second = 1; !stop_.WaitFor(began + std::chrono::seconds(second) - recorder_.Now()); ++second) {
      std::unique_lock lock(mutex_);
      const std::string events = std::exchange(events_, "");
      lock.unlock();
      options_.on_second(second, recorder_.TakeRow(), events);
      for (const int node : cluster_.members()) Sample(NodeName(node));
    }
  }

  void Sample(const std::string& name) {
    const std::string process = absl::StrCat("/proc/", cluster_.sandbox().pid(name));
    int64_t size = 0;
    int64_t resident = 0;
    if (!(std::ifstream(process + "/statm") >> size >> resident)) return;
    UsageSample sample{name, recorder_.Now(), resident * getpagesize()};
    std::error_code error;
    for (std::filesystem::directory_iterator file(process + "/fd", error), end; !error && file != end;
         file.increment(error)) {
      ++sample.descriptors;
    }
    for (std::filesystem::recursive_directory_iterator file(cluster_.sandbox().PathOf(name), error), end;
         !error && file != end; file.increment(error)) {
      std::error_code no_file;
      const uintmax_t bytes = file->file_size(no_file);
      if (!no_file) sample.disk_bytes += static_cast<int64_t>(bytes);
    }
    recorder_.Add(sample);
  }

  Cluster& cluster_;
  Recorder& recorder_;
  const DrillOptions& options_;
  StopEvent stop_;
  std::mutex mutex_;
  std::string events_;  // under mutex_
  std::jthread thread_;
};

Settings SettingsOf(const Cluster& cluster, const LoadOptions& load) {
  Settings settings = cluster.settings();
  for (const Protocol protocol : {Protocol::kGrpc, Protocol::kResp}) {
    std::vector<std::string> names;
    for (const Workload& workload : load.workloads) {
      if (workload.protocol == protocol) names.emplace_back(workload.name);
    }
    if (!names.empty())
      settings.emplace_back(absl::StrCat("workloads, ", NameOf(protocol)), absl::StrJoin(names, ", "));
  }
  settings.emplace_back(
      "clients", absl::StrCat(load.clients * std::ssize(load.workloads),
                              load.rate == 0 ? "" : absl::StrCat(", with at most ", load.rate, " steps a second")));
  settings.emplace_back("seed", absl::StrCat(load.seed));
  return settings;
}

// Runs the drill's steps while the clients work. Any failure, such as a node that doesn't start or data that doesn't
// move, is recorded as a finding about the cluster.
absl::Status RunUnderLoad(Stage& stage, const DrillOptions& options, DrillResult* result) {
  Meter meter(stage.cluster, stage.recorder, options);
  stage.announce = [&meter](const std::string& event) { meter.Announce(event); };
  std::this_thread::sleep_for(options.warm_up);
  absl::Status status = options.drill->prepare == nullptr ? absl::OkStatus() : options.drill->prepare(stage);
  result->began = stage.recorder.Now();
  std::this_thread::sleep_for(options.before);
  if (status.ok()) status = options.drill->strike(stage);
  if (!status.ok()) stage.recorder.Add(Observation{"The drill runs to its end", false, std::string(status.message())});
  result->healed = stage.recorder.Now();
  std::this_thread::sleep_for(
      std::max(options.after, result->began + options.before + options.during + options.after - result->healed));
  result->stopped = stage.recorder.Now();
  stage.announce = options.on_phase;
  return status;
}

}  // namespace

absl::StatusOr<DrillResult> RunDrill(Cluster& cluster, const DrillOptions& options) {
  HENGE_CHECK(options.drill != nullptr);
  options.on_phase("preparing the cluster");
  HENGE_RETURN_IF_ERROR(cluster.Start());
  HENGE_RETURN_IF_ERROR(AwaitFormed(cluster.ClientAddresses(), cluster.tls()));
  const bool is_henge = !cluster.ClientAddresses().empty();
  DrillResult result{.history_path = cluster.sandbox().PathOf("history.jsonl")};
  Recorder recorder(
      result.history_path,
      absl::StrCat(is_henge ? "Henge" : "Redis", ", drill ", options.drill->name, ": ", options.drill->description),
      SettingsOf(cluster, options.load));
  Stage stage{cluster, options.offers, recorder, Xoshiro(options.load.seed), cluster.members(), options.during};
  std::ranges::rotate(stage.order,
                      stage.order.begin() + FirstVictim(options.load.seed, static_cast<int>(stage.order.size())));
  Load load(options.load, cluster, recorder);
  if (is_henge) HENGE_RETURN_IF_ERROR(load.CreateBuckets(cluster.bucket_prefix()));
  HENGE_RETURN_IF_ERROR(load.Start());
  result.faults = RunUnderLoad(stage, options, &result);
  const bool is_healed = result.faults.ok();
  load.Stop();
  const bool too_slow = load.WasTooSlow(result.began + options.before);
  if (options.drill->keeps_quorum) load.JudgeAvailability(too_slow);

  options.on_phase("waiting until the replicas are equal");
  result.convergence = cluster.AwaitRest(is_healed ? options.convergence : std::chrono::seconds(0));
  result.converged = recorder.Now();
  const std::string took =
      absl::StrFormat("%.1f s after the heal, %.1f s after the load", InSeconds(result.converged - result.healed),
                      InSeconds(result.converged - result.stopped));
  recorder.Add(Observation{"The cluster converges", result.convergence.ok(),
                           result.convergence.ok() ? took : absl::StrCat(took, ": ", result.convergence.message()),
                           too_slow});
  if (is_healed && options.drill->inspect != nullptr) HENGE_RETURN_IF_ERROR(options.drill->inspect(stage));

  // Skip the final reads unless all faults were ended. A node might still be down, and a write that only that node
  // holds would look lost.
  if (is_healed) {
    options.on_phase("reading each key through each node");
    load.ReadAll();
  }
  for (const std::string& end : cluster.sandbox().TakeEnded()) recorder.Add(Observation{"No node crashes", false, end});
  HENGE_RETURN_IF_ERROR(recorder.Finish());
  return result;
}

}  // namespace henge::chaos
