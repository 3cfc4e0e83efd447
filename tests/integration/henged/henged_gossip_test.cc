// The liveness of real processes that are killed, stopped, or vanish without closing their connections.
#include <signal.h>

#include <chrono>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace henged_gossip_test {

using ::testing::HasSubstr;
using ::testing::Not;

// Quick, so that a test needn't wait; slow enough for a busy machine.
const std::vector<std::string> kQuick = {"--gossip-probe-interval=300ms", "--gossip-probe-timeout=120ms",
                                         "--gossip-suspicion-min=1500ms", "--gossip-suspicion-max=3s"};

v1::PeerStatus PeerOf(const v1::NodeStatusReply& status, int peer) {
  for (const v1::PeerStatus& view : status.peers()) {
    if (view.member() == static_cast<uint32_t>(peer + 1)) return view;
  }
  return {};
}

// Waits until node `i` reports `liveness` for `peer`. Returns its last report.
v1::PeerStatus AwaitLiveness(HengedCluster& cluster, int i, int peer, const std::string& liveness) {
  v1::PeerStatus view;
  const bool said = HengedCluster::AwaitTrue([&] {
    view = PeerOf(cluster.client(i).Status(), peer);
    return view.liveness() == liveness;
  });
  EXPECT_TRUE(said) << "it says " << view.liveness() << ", not " << liveness;
  return view;
}

TEST(HengedGossip, AKilledNodeIsDeadForTheOthersUntilItIsBack) {
  HengedCluster cluster(3, kQuick);
  ASSERT_TRUE(cluster.StartAll());
  for (int i : {0, 1}) ASSERT_EQ(AwaitLiveness(cluster, i, 2, "alive").liveness(), "alive");
  cluster.process(2).Kill();
  uint64_t held_dead_at = 0;
  for (int i : {0, 1}) {
    const v1::PeerStatus view = AwaitLiveness(cluster, i, 2, "dead");
    EXPECT_EQ(view.liveness(), "dead");
    EXPECT_FALSE(view.connected());
    held_dead_at = std::max(held_dead_at, view.incarnation());
  }
  EXPECT_EQ(AwaitLiveness(cluster, 0, 1, "alive").liveness(), "alive");
  EXPECT_TRUE(cluster.process(0).AwaitStderr("MemberDead")) << cluster.process(0).Stderr();
  ASSERT_TRUE(cluster.Start(2));
  for (int i : {0, 1}) {
    const v1::PeerStatus view = AwaitLiveness(cluster, i, 2, "alive");
    EXPECT_EQ(view.liveness(), "alive");
    EXPECT_GT(view.incarnation(), held_dead_at);
  }
  const v1::NodeStatusReply status = cluster.client(0).Status();
  EXPECT_GT(PeerOf(status, 1).calls(), 0u);
  EXPECT_GT(FigureOf(status, "henge_gossip_rounds_total"), 0u);
  EXPECT_GT(FigureOf(status, "henge_gossip_bytes_total"), 0u);
  EXPECT_EQ(FigureOf(status, "henge_gossip_bad_messages_total"), 0u);
}

TEST(HengedGossip, AStoppedNodeIsSuspectedThenDeadAndBackOnceItGoesOn) {
  HengedCluster cluster(3, kQuick);
  ASSERT_TRUE(cluster.StartAll());
  ASSERT_TRUE(cluster.client(0).Put("k", "v").ok());
  cluster.process(2).Signal(SIGSTOP);
  EXPECT_EQ(AwaitLiveness(cluster, 0, 2, "suspect").liveness(), "suspect");
  for (int i : {0, 1}) EXPECT_EQ(AwaitLiveness(cluster, i, 2, "dead").liveness(), "dead");
  // Its connections stay open, and a request that waits for its answer ends at the deadline.
  const auto began = std::chrono::steady_clock::now();
  EXPECT_FALSE(cluster.client(0).Get("k", 3).ok());
  EXPECT_LT(std::chrono::steady_clock::now() - began, std::chrono::seconds(9));
  EXPECT_TRUE(cluster.client(0).Put("k2", "v").ok());

  cluster.process(2).Signal(SIGCONT);
  for (int i : {0, 1}) EXPECT_EQ(AwaitLiveness(cluster, i, 2, "alive").liveness(), "alive");
  for (int i : {0, 1}) EXPECT_EQ(AwaitLiveness(cluster, 2, i, "alive").liveness(), "alive");
  EXPECT_THAT(cluster.process(2).Stderr(), Not(HasSubstr("MemberDead"))) << "its own time had stood still";
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return cluster.client(2).Figure("henge_gossip_stalls_total") >= 1; }));
}

// A peer vanishes without an end or a reset of its connection. The keepalive notices that. The node then dials forever,
// through a link that accepts connections and stays silent, until the peer answers.
TEST(HengedGossip, APeerThatVanishedWithoutAWordIsDialledAgain) {
  HengedCluster cluster(3, kQuick, {2});
  ASSERT_TRUE(cluster.StartAll());
  cluster.proxy(2).Cut();
  cluster.process(2).Kill();
  EXPECT_EQ(AwaitLiveness(cluster, 0, 2, "dead").liveness(), "dead");
  EXPECT_TRUE(PeerOf(cluster.client(0).Status(), 2).connected()) << "no end and no reset has arrived";
  ASSERT_TRUE(cluster.AwaitPeers(0, 1)) << "a dead connection is noticed";
  ASSERT_TRUE(cluster.Start(2));
  cluster.proxy(2).Heal();
  const auto healed = std::chrono::steady_clock::now();
  ASSERT_TRUE(cluster.AwaitPeers(0, 2));
  EXPECT_EQ(AwaitLiveness(cluster, 0, 2, "alive").liveness(), "alive");
  EXPECT_LT(std::chrono::steady_clock::now() - healed, std::chrono::seconds(10));
}

}  // namespace henged_gossip_test
}  // namespace henge::chaos
