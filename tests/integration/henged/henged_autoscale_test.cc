// `henge cluster autoscale` on real processes: load brings two more nodes, and its end takes them away, while clients
// read and write (no failed request, no lost write).
#include <signal.h>
#include <sys/wait.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/cluster_state.h"
#include "henge/admin.h"
#include "platform/os/child_process.h"
#include "tests/integration/harness/checked_load.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace henged_autoscale_test {

using std::chrono::seconds;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr int kQuiet = 40;  // requests each second
constexpr int kBusy = 400;
constexpr seconds kPatience{80};

std::string ReadAll(const std::string& path) {
  std::stringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

// `henge cluster autoscale` as a child process.
class AutoscaleProcess {
 public:
  AutoscaleProcess(std::vector<std::string> args, const std::string& log) : log_(log) {
    args.insert(args.begin(), {HENGE_BINARY, "cluster", "autoscale"});
    pid_ = StartChild({.arguments = std::move(args), .environment = EnvironmentWithout("HENGE_"), .output = log});
    EXPECT_TRUE(pid_.ok()) << pid_.status();
  }
  ~AutoscaleProcess() {
    if (!pid_.ok()) return;
    kill(*pid_, SIGKILL);
    waitpid(*pid_, nullptr, 0);
  }
  AutoscaleProcess(const AutoscaleProcess&) = delete;
  AutoscaleProcess& operator=(const AutoscaleProcess&) = delete;

  std::string Log() const { return ReadAll(log_); }

 private:
  const std::string log_;
  absl::StatusOr<pid_t> pid_;
};

class HengedAutoscaleTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.StartAll());
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(cluster_.AwaitState(i, 2));
    // A node that the test has forgotten ends by itself.
    std::ofstream(script_) << "cd " << cluster_.scratch().path() << "\n"
                           << "echo \"$1 $2\" >> calls\n"
                           << "case $1 in\n"
                           << "add) timeout 170 " << HENGED_BINARY
                           << " --name=$2 --join=$3 --data-dir=$2.data --client-listen=127.0.0.1:0"
                              " --peer-listen=127.0.0.1:0 --shards=2 >$2.log 2>&1 &\n"
                           << "  echo $! > $2.pid ;;\n"
                           << "remove) kill $(cat $2.pid) && rm $2.pid ;;\n"
                           << "esac\n";
  }

  void TearDown() override {
    for (const auto& file : std::filesystem::directory_iterator(cluster_.scratch().path())) {
      if (file.path().extension() != ".pid") continue;
      const int pid = std::atoi(ReadAll(file.path()).c_str());
      if (pid > 0) kill(pid, SIGTERM);
    }
  }

  std::vector<std::string> Flags() const {
    return {"--endpoint=" + cluster_.client_address(0),
            "--requests=50",
            "--nodes-max=5",
            "--window=1s",
            "--interval=250ms",
            "--cool-down=1s",
            "--scale-timeout=30s",
            "--state-file=" + state_,
            "--scale-command=sh " + script_};
  }

  // Waits until the cluster has so many members, all with data, and nothing moves.
  bool AwaitNodes(size_t count) {
    const auto limit = std::chrono::steady_clock::now() + kPatience;
    while (std::chrono::steady_clock::now() < limit) {
      const auto encoded = FetchClusterState(cluster_.client_address(0), seconds(5));
      const auto state = encoded.ok() ? ClusterState::Decode(encoded->state) : encoded.status();
      if (state.ok() && state->members.size() == count && state->moves.empty() && Owners(*state) == count) return true;
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return false;
  }
  static size_t Owners(const ClusterState& state) {
    std::set<MemberId> owners;
    for (const auto& list : state.owners) owners.insert(list.begin(), list.end());
    return owners.size();
  }

  HengedCluster cluster_{3};
  const std::string script_ = cluster_.scratch() / "scale.sh";
  const std::string state_ = cluster_.scratch() / "autoscale.json";
};

TEST_F(HengedAutoscaleTest, LoadBringsTwoNodesAndItsEndTakesThemAway) {
  CheckedLoad load(kQuiet);
  ASSERT_TRUE(load.Start(cluster_.client_address(0)).ok());
  auto scaler = std::make_unique<AutoscaleProcess>(Flags(), cluster_.scratch() / "autoscale.log");
  load.SetRate(kBusy);
  ASSERT_TRUE(AwaitNodes(4)) << scaler->Log();
  // It is killed at any instant, and goes on from its state file.
  scaler.reset();
  scaler = std::make_unique<AutoscaleProcess>(Flags(), cluster_.scratch() / "autoscale.log");
  ASSERT_TRUE(AwaitNodes(5)) << scaler->Log();
  load.SetRate(kQuiet);
  ASSERT_TRUE(AwaitNodes(3)) << scaler->Log();
  const auto ended = [&] { return scaler->Log().find("n4 has left and ended") != std::string::npos; };
  ASSERT_TRUE(HengedCluster::AwaitTrue(ended)) << scaler->Log();
  load.Stop();
  EXPECT_THAT(load.faults(), IsEmpty());
  EXPECT_GT(load.requests(), 1000u);
  EXPECT_EQ(ReadAll(cluster_.scratch() / "calls"), "add n4\nadd n5\nremove n5\nremove n4\n") << scaler->Log();
  EXPECT_THAT(ReadAll(state_), HasSubstr("\"stopped\": \"\""));
}

// The command ends with status 0 and starts nothing.
TEST(HengedAutoscaleStopTest, ANodeThatNeverJoinsStopsTheAutoscalerUntilItIsCleared) {
  HengedCluster cluster(1);
  ASSERT_TRUE(cluster.StartAll());
  const std::string log = cluster.scratch() / "log", calls = cluster.scratch() / "calls";
  const std::string state = "--state-file=" + cluster.scratch() / "state";
  // One node is too few for three replicas.
  const std::vector<std::string> flags = {"--endpoint=" + cluster.client_address(0),
                                          "--requests=1000",
                                          "--nodes-max=3",
                                          "--window=100ms",
                                          "--interval=100ms",
                                          "--scale-timeout=500ms",
                                          "--scale-command=echo >>" + calls,
                                          state};
  const auto said = [&log](const std::string& text) {
    return [&log, text] { return ReadAll(log).find(text) != std::string::npos; };
  };
  auto scaler = std::make_unique<AutoscaleProcess>(flags, log);
  ASSERT_TRUE(HengedCluster::AwaitTrue(said("n2 is no member yet"))) << ReadAll(log);
  const std::string called = ReadAll(calls);
  EXPECT_EQ(called, "add n2 " + cluster.peer_address(0) + "\n");
  scaler.reset();
  std::filesystem::remove(log);
  scaler = std::make_unique<AutoscaleProcess>(flags, log);
  ASSERT_TRUE(HengedCluster::AwaitTrue(said("--clear"))) << ReadAll(log);
  EXPECT_EQ(ReadAll(calls), called) << "a restart repeats nothing";

  const AutoscaleProcess clear({"--clear", state}, cluster.scratch() / "clear.log");
  ASSERT_TRUE(HengedCluster::AwaitTrue(said("the stop was cleared"))) << ReadAll(log);
  ASSERT_TRUE(HengedCluster::AwaitTrue([&] { return ReadAll(calls) == called + called; })) << ReadAll(log);
}

}  // namespace henged_autoscale_test
}  // namespace henge::chaos
