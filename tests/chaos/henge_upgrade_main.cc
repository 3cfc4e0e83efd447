// henge-upgrade: a rolling upgrade from another release under load, and what clients notice of it.
//
//   henge-upgrade --former DIR [--nodes N] [--clients N] [--keys N]
//
// DIR has the former release's programs henged and henge; scripts/ci/upgrade-test builds them. The cluster begins
// with that release. One node after the other gets the present one, one goes back and gets it again. If the present
// release has new formats, the upgrade is then finished, and the former henged has to refuse a store without changing
// it. If it has none, all nodes go back. Exit status: 0 if all holds, 1 if not, 2 if the run could not be made.
//
// If the former release has typed and linearizable buckets, their workloads run too, among them the bank's transfers.
#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/hash.h"
#include "core/base/release_level.h"
#include "core/base/status_macros.h"
#include "henge/admin.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tools/chaos/cluster/convergence.h"
#include "tools/chaos/history/history_reader.h"
#include "tools/chaos/program/fault_run.h"

namespace henge::chaos {
namespace {

namespace fs = std::filesystem;
using std::chrono::seconds;
using std::chrono::steady_clock;

constexpr seconds kWarmUp{3};
constexpr seconds kConvergence{120};  // under load, the trees are equal only now and then
constexpr seconds kAnswer{5};
constexpr uint64_t kWritesPerDoubtLeast = 200;

struct UpgradeRunOptions {
  std::string former;
  int nodes = 4;
  int keys = 2048;
  LoadOptions load{.clients = 16, .pause = Millis(5)};
};

// It grows with the clients of the versioned bucket, whose numbers come first.
LoadOptions SequencedLoad(int clients) {
  LoadOptions load{.clients = std::max(2, clients / 4), .rate = 10 * clients, .first_client = 1'000'000};
  for (const Workload& workload : AllWorkloads()) {
    if (workload.model == Model::kShop) continue;  // Transactions need cluster version 0.7.
    if (workload.protocol == Protocol::kGrpc && workload.bucket != BucketUse::kVersioned) {
      load.workloads.push_back(workload);
    }
  }
  return load;
}

// The former release may have no Redis port.
class GrpcServers final : public Servers {
 public:
  explicit GrpcServers(const HengedCluster& cluster) : cluster_(cluster) {}
  Nodes members() const override { return FirstNodes(cluster_.size()); }
  std::string ClientAddress(int node) const override { return cluster_.client_address(node); }
  RespRoute RespPort(int) const override { return {}; }

 private:
  const HengedCluster& cluster_;
};

// Every file below `folder` but the lock, by name, as a hash of its bytes.
std::map<std::string, uint64_t> BytesBelow(const std::string& folder) {
  std::map<std::string, uint64_t> files;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    if (!entry.is_regular_file() || entry.path().filename() == "LOCK") continue;
    std::ifstream file(entry.path(), std::ios::binary);
    files[entry.path()] = Hash64(std::string(std::istreambuf_iterator<char>(file), {}));
  }
  return files;
}

class UpgradeRun {
 public:
  explicit UpgradeRun(UpgradeRunOptions options)
      : options_(std::move(options)), cluster_(options_.nodes), load_(options_.load, servers_, recorder_) {}

  // An error if the run could not be made, or if a step did not do what it has to.
  absl::Status Run() {
    HENGE_RETURN_IF_ERROR(Begin());
    Say("all nodes run the former release");
    for (int i = 0; i < options_.nodes; ++i) {
      HENGE_RETURN_IF_ERROR(Restart(i, ""));
      const bool last = i + 1 == options_.nodes;
      HENGE_RETURN_IF_ERROR(ExpectHold(last ? "" : cluster_.NameOf(i + 1)));
    }
    HENGE_RETURN_IF_ERROR(Restart(1, Former()));
    HENGE_RETURN_IF_ERROR(ExpectHold(cluster_.NameOf(1)));
    HENGE_RETURN_IF_ERROR(Restart(1, ""));
    if (new_formats_) HENGE_RETURN_IF_ERROR(Finish());
    HENGE_RETURN_IF_ERROR(ServeFormerClient());
    HENGE_RETURN_IF_ERROR(new_formats_ ? ExpectRefusal(2) : GoBack());
    return End();
  }

  // Prints the figures and the violations. Returns whether there are none.
  bool Report() {
    uint64_t ok = 0, failed_reads = 0, failed_writes = 0;
    double slowest = 0;
    const uint64_t acked =
        std::ranges::count_if(history_.operations, [](const Operation& o) { return o.ok() && !o.reads(); });
    for (const SecondRow& row : TimelineOf(history_, warm_).rows) {
      ok += row.ok, failed_reads += row.failed_reads, failed_writes += row.failed_writes;
      slowest = std::max(slowest, row.max_ms);
    }
    std::printf(
        "%lu calls ended well, the slowest took %.0f ms; %lu reads and %lu writes failed; %lu writes were acked\n", ok,
        slowest, failed_reads, failed_writes, acked);
    const int64_t transfers = std::ranges::count_if(
        history_.operations, [](const Operation& o) { return o.ok() && o.verb == Verb::kTransfer; });
    std::printf("%ld of these were transfers between accounts\n", transfers);
    for (const FailedCall& call : FailuresOf(history_, warm_)) {
      std::printf("  failed at %.1f s after %.1f s: %s\n", call.at_s, call.took_s, call.why.c_str());
    }
    for (const std::string& violation : violations_) std::printf("  %s\n", violation.c_str());
    const uint64_t in_doubt = ExcusedDoubts();
    std::printf("%lu unknown outcomes outside the versioned bucket are within the limit\n", in_doubt);
    const bool good = violations_.empty() && failed_reads + failed_writes == in_doubt && acked > 0;
    std::printf("verdict: %s\n", good ? "no acked write was lost, and no other request failed" : "FAILED");
    return good;
  }

 private:
  // A write may get an unknown outcome when its sequencer stops (T30). Returns their number, or 0 if they are too many.
  uint64_t ExcusedDoubts() const {
    uint64_t writes = 0;
    uint64_t unknown = 0;
    for (const Operation& call : history_.operations) {
      if (call.model == Model::kValues || call.reads() || call.end < warm_) continue;
      ++writes;
      if (call.ending == Ending::kUnknown) ++unknown;
    }
    return unknown * kWritesPerDoubtLeast <= writes ? unknown : 0;
  }

  std::string Former() const { return options_.former + "/henged"; }
  std::vector<std::string> Addresses() const { return servers_.ClientAddresses(); }
  std::string Endpoints() const { return absl::StrJoin(Addresses(), ","); }
  void Say(const std::string& what) const {
    std::printf("%5.1f s  %s\n", std::chrono::duration<double>(steady_clock::now() - began_).count(), what.c_str());
    std::fflush(stdout);
  }

  absl::Status Begin() {
    for (int i = 0; i < options_.nodes; ++i) cluster_.Install(i, Former());
    if (!cluster_.StartAll()) return absl::UnavailableError("the former release does not come up");
    for (int i = 0; i < options_.nodes; ++i) {
      if (!cluster_.AwaitState(i, 2)) return absl::UnavailableError("the members' stores were not bound");
    }
    HENGE_ASSIGN_OR_RETURN(const NodeStatus first, FetchNodeStatus(cluster_.client_address(0), kAnswer));
    new_formats_ = first.upgrade.release != ReleaseOf(kKnownLevels.newest);
    if (!first.upgrade.release.empty() && first.upgrade.release != ReleaseOf(kLevelOfLeases)) {
      sequenced_ = std::make_unique<Load>(SequencedLoad(options_.load.clients), servers_, recorder_);
      HENGE_RETURN_IF_ERROR(sequenced_->CreateBuckets("upgrade-"));
      HENGE_RETURN_IF_ERROR(sequenced_->Start());
    }
    HENGE_RETURN_IF_ERROR(load_.Start());
    std::this_thread::sleep_for(kWarmUp);
    warm_ = recorder_.Now();
    return absl::OkStatus();
  }

  absl::Status Stop(int i) {
    cluster_.process(i).Signal(SIGTERM);
    const std::optional<ExitStatus> ended = cluster_.process(i).AwaitExit();
    if (ended.has_value() && ended->code == 0) return absl::OkStatus();
    return absl::InternalError(absl::StrCat(cluster_.NameOf(i), " did not end in an orderly way"));
  }

  // As docs/guide/upgrade.md says: the node ends in an orderly way, and the next one waits until this one has what it
  // missed.
  absl::Status Restart(int i, const std::string& program) {
    HENGE_RETURN_IF_ERROR(Stop(i));
    cluster_.Install(i, program);
    if (!cluster_.Start(i)) return absl::UnavailableError(cluster_.NameOf(i) + " does not start again");
    const auto now = steady_clock::now();
    HENGE_RETURN_IF_ERROR(AwaitConverged(Addresses(), now, now + kConvergence));
    Say(absl::StrCat(cluster_.NameOf(i), " runs the ", program.empty() ? "present" : "former", " release"));
    return absl::OkStatus();
  }

  // The cluster works by the former release, and `name` holds it back; empty: nobody does. Without new formats there is
  // nothing to wait for.
  absl::Status ExpectHold(const std::string& name) {
    HENGE_ASSIGN_OR_RETURN(const UpgradeView view,
                           OrderUpgrade(cluster_.client_address(0), UpgradeOrder::kLook, kAnswer));
    if (!new_formats_) {
      if (view.next.empty() && view.held_by.empty()) return absl::OkStatus();
      return absl::InternalError("the cluster waits for an upgrade, although it has the newest formats");
    }
    const std::string holds = absl::StrJoin(view.held_by, "; ");
    const bool as_expected = name.empty() ? view.held_by.empty() : absl::StrContains(holds, name + " runs another");
    if (view.next == ReleaseOf(kKnownLevels.newest) && as_expected) return absl::OkStatus();
    return absl::InternalError(absl::StrCat("the upgrade should wait for ", name.empty() ? "nobody" : name,
                                            ", and waits for: ", holds.empty() ? "nobody" : holds));
  }

  absl::Status Finish() {
    HENGE_RETURN_IF_ERROR(OrderUpgrade(cluster_.client_address(0), UpgradeOrder::kFinish, kAnswer).status());
    const std::string newest = ReleaseOf(kKnownLevels.newest);
    for (const std::string& address : Addresses()) {
      const bool raised = HengedCluster::AwaitTrue([&] {
        const auto status = FetchNodeStatus(address, kAnswer);
        return status.ok() && status->upgrade.release == newest;
      });
      if (!raised) return absl::InternalError(absl::StrCat("the node at ", address, " keeps the former release"));
    }
    Say("cluster version " + newest);
    // The running terms change over to the new formats under load, before the next restart ends any.
    std::this_thread::sleep_for(kWarmUp);
    return absl::OkStatus();
  }

  // Clients are upgraded later than nodes.
  absl::Status ServeFormerClient() {
    const std::string former_client =
        absl::StrCat(options_.former, "/henge --endpoint ", Endpoints(), " put former-client x");
    if (std::system(former_client.c_str()) != 0)
      return absl::InternalError("a client of the former release is refused");
    return absl::OkStatus();
  }

  absl::Status GoBack() {
    for (int i = 0; i < options_.nodes; ++i) HENGE_RETURN_IF_ERROR(Restart(i, Former()));
    return absl::OkStatus();
  }

  absl::Status ExpectRefusal(int i) {
    HENGE_RETURN_IF_ERROR(Stop(i));
    const std::map<std::string, uint64_t> before = BytesBelow(cluster_.DataDir(i));
    cluster_.Install(i, Former());
    if (cluster_.Start(i)) return absl::InternalError("the former release opens a store of the present one");
    const std::string log = cluster_.process(i).Stderr();
    // Release 0.1 has other words for it.
    const size_t at = std::min(log.find("this program knows releases up to"), log.find("store format"));
    if (at == std::string::npos) return absl::InternalError("the former release ended for another reason: " + log);
    if (BytesBelow(cluster_.DataDir(i)) != before) return absl::InternalError("the refused store has changed");
    Say(absl::StrCat("the former release refuses the store of ", cluster_.NameOf(i), ", which has ", before.size(),
                     " files, and leaves it as it was: ..", log.substr(at, log.find('\n', at) - at)));
    return Restarted(i);
  }

  absl::Status Restarted(int i) {
    cluster_.Install(i, "");
    return cluster_.Start(i) ? absl::OkStatus() : absl::UnavailableError("the present release does not start again");
  }

  absl::Status End() {
    load_.Stop();
    if (sequenced_ != nullptr) sequenced_->Stop();
    const auto now = steady_clock::now();
    HENGE_RETURN_IF_ERROR(AwaitConverged(Addresses(), now, now + kConvergence));
    load_.ReadAll();
    if (sequenced_ != nullptr) sequenced_->ReadAll();
    HENGE_RETURN_IF_ERROR(recorder_.Finish());
    HENGE_ASSIGN_OR_RETURN(history_, ReadHistory(recorder_.path()));
    HENGE_ASSIGN_OR_RETURN(violations_, ProblemsOf(history_));
    Say("every key was read through every node");
    return absl::OkStatus();
  }

  const UpgradeRunOptions options_;
  const steady_clock::time_point began_ = steady_clock::now();
  HengedCluster cluster_;
  GrpcServers servers_{cluster_};
  Recorder recorder_{cluster_.scratch() / "history.jsonl", "upgrade", {}};
  Load load_;
  std::unique_ptr<Load> sequenced_;  // null for 0.2, and for 0.1, which names no cluster version
  Micros warm_{0};
  History history_;
  std::vector<std::string> violations_;
  bool new_formats_ = false;  // the present release has some
};

bool Parse(int argc, char** argv, UpgradeRunOptions* options) {
  for (int i = 1; i + 1 < argc; i += 2) {
    const std::string flag = argv[i];
    if (flag == "--former") {
      options->former = argv[i + 1];
      continue;
    }
    int* const number = flag == "--nodes"     ? &options->nodes
                        : flag == "--clients" ? &options->load.clients
                        : flag == "--keys"    ? &options->keys
                                              : nullptr;
    if (number == nullptr || !absl::SimpleAtoi(argv[i + 1], number) || *number < 1) return false;
  }
  options->load.workloads.emplace_back(SiblingWorkload()).keys = options->keys;
  return argc % 2 == 1 && !options->former.empty() && options->nodes >= 3;
}

}  // namespace
}  // namespace henge::chaos

int main(int argc, char** argv) {
  henge::chaos::UpgradeRunOptions options;
  if (!henge::chaos::Parse(argc, argv, &options)) {
    std::fprintf(stderr, "usage: henge-upgrade --former DIR [--nodes 3..] [--clients N] [--keys N]\n");
    return 2;
  }
  henge::chaos::UpgradeRun run(std::move(options));
  if (const absl::Status status = run.Run(); !status.ok()) {
    std::fprintf(stderr, "henge-upgrade: %s\n", status.ToString().c_str());
    return 2;
  }
  return run.Report() ? 0 : 1;
}
