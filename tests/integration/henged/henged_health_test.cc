// What programs read of a node is true at every moment: gRPC health, the ready file, the state in its status.
#include <signal.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "henge/admin.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_health_test {

using std::chrono::seconds;
using ::testing::HasSubstr;

bool IsReady(const HengedProcess& process) { return std::filesystem::exists(process.ready_path()); }

// Whether health, ready file and state all say `serves`, after a moment.
bool AllSay(bool serves, HengedProcess& process, RawClient& client) {
  return HengedCluster::AwaitTrue([&] {
    const char* health = serves ? "SERVING" : "NOT_SERVING";
    const std::string state = client.Status().state();
    const bool state_serves = state == "serving" || state == "recovering";
    return client.Health("") == health && client.Health("henge.v1.Kv") == health && IsReady(process) == serves &&
           !state.empty() && state_serves == serves;
  });
}

TEST(Health, AFirstNodeAloneServesNobodyUntilAQuorumIsThere) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.Start(0));
  EXPECT_EQ(cluster.client(0).Health(""), "NOT_SERVING");
  EXPECT_EQ(cluster.client(0).Health("henge.v1.Admin"), "SERVING") << "operators are served";
  EXPECT_FALSE(IsReady(cluster.process(0)));
  EXPECT_EQ(cluster.client(0).Status().state(), "waiting");
  EXPECT_THAT(cluster.client(0).Status().serves_nobody(), HasSubstr("reaches too few"));
  ASSERT_TRUE(cluster.Start(1));
  ASSERT_TRUE(cluster.Start(2));
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(AllSay(true, cluster.process(i), cluster.client(i))) << i;
  for (int i = 0; i < 30; ++i) {
    EXPECT_TRUE(cluster.client(i % 3).Put("k" + std::to_string(i), "v").ok()) << "who calls itself ready serves";
  }
  cluster.process(1).Kill();
  EXPECT_TRUE(AllSay(true, cluster.process(0), cluster.client(0))) << "two of three are a quorum";
  cluster.process(2).Kill();
  EXPECT_TRUE(AllSay(false, cluster.process(0), cluster.client(0))) << "alone of three";
  ASSERT_TRUE(cluster.Start(2));
  EXPECT_TRUE(AllSay(true, cluster.process(0), cluster.client(0)));
}

TEST(Health, ASecondProcessOnACopiedStoreServesNobodyAndTheWarningGoesWithIt) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.StartAll());
  std::vector<std::string> flags = cluster.Flags(2, cluster.scratch() / "copy");
  flags.push_back("--client-listen=" + FreeAddress());
  flags.push_back("--peer-listen=" + FreeAddress());
  HengedProcess second(cluster.scratch(), flags);
  ASSERT_TRUE(second.AwaitListening()) << second.Stderr();
  RawClient client(second.client_address());
  EXPECT_TRUE(AllSay(false, second, client));
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return cluster.client(0).Status().second_processes_size() == 1; }));
  EXPECT_EQ(cluster.client(0).Status().second_processes(0), "n3");
  EXPECT_TRUE(AllSay(true, cluster.process(2), cluster.client(2)));
  second.Kill();
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return cluster.client(0).Status().second_processes_size() == 0; }));
}

TEST(Health, AGivenUpNodeServesNobody) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.StartAll());
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(cluster.AwaitState(i, 2));
  cluster.process(1).Kill();
  cluster.process(2).Kill();
  const auto recovered = RecoverCluster(cluster.client_address(0), {}, true, seconds(8));
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  EXPECT_TRUE(AllSay(true, cluster.process(0), cluster.client(0))) << "the survivor is a cluster of its own";
  ASSERT_TRUE(cluster.Start(1));
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return cluster.client(1).Status().state() == "given-up"; }));
  EXPECT_TRUE(AllSay(false, cluster.process(1), cluster.client(1)));
}

TEST(ReadyFile, IsThereExactlyWhileTheNodeServes) {
  TempDir scratch;
  HengedProcess henged(scratch, {"--data-dir=" + (scratch / "data"), "--client-listen=" + FreeAddress(),
                                 "--peer-listen=" + FreeAddress()});
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  std::stringstream text;
  text << std::ifstream(henged.ready_path()).rdbuf();
  EXPECT_THAT(text.str(), HasSubstr("client=" + henged.client_address() + "\n"));
  EXPECT_THAT(text.str(), HasSubstr("\npid="));
  henged.Signal(SIGTERM);
  ASSERT_TRUE(henged.AwaitExit().has_value());
  EXPECT_FALSE(IsReady(henged)) << "after the end";
}

TEST(ReadyFile, OfAKilledNodeIsGoneWhenTheNextOneStarts) {
  HengedCluster cluster(3);
  const std::string ready = cluster.scratch() / "n1.ready";
  std::ofstream(ready) << "client=stale\n";
  std::vector<std::string> flags = cluster.Flags(0);
  flags.push_back("--ready-file=" + ready);
  HengedProcess alone(cluster.scratch(), flags);
  ASSERT_TRUE(alone.AwaitListening()) << alone.Stderr();
  EXPECT_FALSE(IsReady(alone)) << "a first node alone serves nobody";
}

}  // namespace henged_health_test
}  // namespace henge::chaos
