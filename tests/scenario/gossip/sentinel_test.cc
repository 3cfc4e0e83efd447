// Tests which node the members report as the master to Redis Sentinel clients, through restarts and broken links.
#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <set>

#include "coordinator/channels/sentinel_board.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim::sentinel_test {

constexpr Duration kGossipTime = std::chrono::seconds(20);
constexpr Duration kClientTimeout = std::chrono::milliseconds(100);

class SentinelScenarioTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (int number = 1; number <= scene_.size(); ++number) AddBoard(number);
    scene_.Run(kGossipTime);
    ASSERT_GE(scene_.node(1).node().ring()->state().level, kLevelOfTablets);
    first_ = NamedBy(1);
    other_ = first_ % scene_.size() + 1;
    third_ = other_ % scene_.size() + 1;
    scene_.Run(kChannelTimeout);
  }

  // Gives a node a SentinelBoard. A node that is cut off still reports that it serves clients, like a real node that
  // serves without a majority.
  void AddBoard(int number) {
    Node& node = scene_.node(number).node();
    const auto reaches = [this, &node](MemberId member) {
      return !all_are_suspected_ && node.gossip().liveness()->Of(member) == Liveness::kAlive;
    };
    const SentinelBoard::Host host{.self = node.self(),
                                   .address = absl::StrCat("n", number, ":6379"),
                                   .ring = [&node] { return node.ring(); },
                                   .serves = [this, number] { return !out_of_service_.contains(number); },
                                   .reaches = reaches,
                                   .on_question = [](bool, const std::string&) {}};
    present_[number] = &boards_.emplace_back(host, node.channels(), node.executor(0), scene_.node(number).clock());
  }

  SentinelRoles RolesAt(int number, Duration timeout, const SentinelQuestion& question = {}) {
    roles_.reset();
    scene_.node(number).node().executor(0).Post([this, number, question] {
      present_.at(number)->Find(question, [this](const SentinelRoles& roles) { roles_ = roles; });
    });
    EXPECT_TRUE(scene_.Until([this] { return roles_.has_value(); }, timeout)) << "at " << number;
    return roles_.value_or(SentinelRoles{});
  }

  int NamedBy(int number, Duration timeout = kGossipTime) {
    return static_cast<int>(RolesAt(number, timeout).master.member.value());
  }

  void Delay(int from, int to) {
    scene_.network().SetLink(static_cast<HostId>(from), static_cast<HostId>(to), {.delay_min = 2 * kClientTimeout});
  }

  void ExpectAllName(int master) {
    for (int number = 1; number <= scene_.size(); ++number) EXPECT_EQ(NamedBy(number), master) << "at " << number;
  }

  std::deque<SentinelBoard> boards_;
  std::map<int, SentinelBoard*> present_;
  std::optional<SentinelRoles> roles_;
  std::set<int> out_of_service_;
  bool all_are_suspected_ = false;
  Scene scene_{{.nodes = 3}};
  int first_ = 0;
  int other_ = 0;
  int third_ = 0;
};

TEST_F(SentinelScenarioTest, TheSuccessorStaysAfterARestart) {
  scene_.node(first_).Kill();
  scene_.Run(kGossipTime);
  const int successor = NamedBy(other_);
  EXPECT_NE(successor, first_);
  scene_.Start(first_);
  AddBoard(first_);
  scene_.Run(kGossipTime);
  EXPECT_EQ(NamedBy(first_), successor);
  ExpectAllName(successor);
}

TEST_F(SentinelScenarioTest, TheSuccessorStaysAfterANetworkPartition) {
  scene_.Isolate(first_);
  scene_.Run(kGossipTime);
  const int successor = NamedBy(other_);
  EXPECT_NE(successor, first_);
  scene_.Heal();
  scene_.Run(kGossipTime);
  EXPECT_EQ(NamedBy(first_), successor);
  ExpectAllName(successor);
}

TEST_F(SentinelScenarioTest, TheChoiceOfAMinorityDoesNotLast) {
  scene_.Isolate(other_);
  scene_.Run(kGossipTime);
  EXPECT_EQ(NamedBy(other_), other_);
  scene_.Heal();
  scene_.Run(kGossipTime);
  ExpectAllName(first_);
}

TEST_F(SentinelScenarioTest, OneBrokenLinkChangesNothing) {
  scene_.CutBoth(first_, other_);
  scene_.Run(kGossipTime);
  ExpectAllName(first_);
}

TEST_F(SentinelScenarioTest, AHungReplicaMakesNoClientTimeOut) {
  scene_.node(other_).Pause();
  const SimTime paused_at = scene_.scheduler().now();
  while (scene_.scheduler().now() < paused_at + kGossipTime) {
    ASSERT_EQ(NamedBy(first_, kClientTimeout), first_);
    ASSERT_EQ(NamedBy(third_, kClientTimeout), first_);
    if (scene_.scheduler().now() > paused_at + kChannelTimeout) {
      ASSERT_EQ(RolesAt(first_, kClientTimeout).replicas.size(), 1U);
    }
    scene_.Run(kClientTimeout);
  }
}

TEST_F(SentinelScenarioTest, AHungMasterDelaysOnlyTheReplyThatReplacesIt) {
  scene_.node(first_).Pause();
  const SimTime end = scene_.scheduler().now() + kGossipTime;
  int master = first_;
  while (scene_.scheduler().now() < end) {
    const SimTime asked_at = scene_.scheduler().now();
    const int named = NamedBy(other_, kChannelTimeout + kClientTimeout);
    if (named == master) {
      ASSERT_LT(scene_.scheduler().now(), asked_at + kClientTimeout);
    } else {
      ASSERT_EQ(master, first_);
    }
    master = named;
    scene_.Run(kClientTimeout);
  }
  EXPECT_NE(master, first_);
}

TEST_F(SentinelScenarioTest, ASlowReplicaStaysListedUnlessTheClientChecksItsRole) {
  ExpectAllName(first_);
  Delay(first_, other_);
  EXPECT_EQ(RolesAt(first_, kClientTimeout).replicas.size(), 2U);
  EXPECT_EQ(RolesAt(first_, kClientTimeout, {.reader = "checks"}).replicas.size(), 1U);
  // The member waits for the slow replica if there is no other.
  out_of_service_.insert(third_);
  EXPECT_EQ(RolesAt(first_, kChannelTimeout, {.reader = "checks"}).replicas.size(), 1U);
}

TEST_F(SentinelScenarioTest, ASlowMasterStaysUntilItStopsServing) {
  Delay(first_, other_);
  EXPECT_EQ(NamedBy(other_, kClientTimeout), first_);
  out_of_service_.insert(first_);
  NamedBy(other_);
  scene_.Run(kChannelTimeout);
  EXPECT_NE(NamedBy(other_), first_);
}

TEST_F(SentinelScenarioTest, ASlowMasterOutlastsAFalseSuspicion) {
  Delay(first_, other_);
  all_are_suspected_ = true;
  EXPECT_EQ(NamedBy(other_), first_);
}

// The network heals while the isolated member is still gossiping that the other members are dead.
TEST_F(SentinelScenarioTest, P60_TheMasterStaysWhenAnotherMemberReturns) {
  const MemberId master(static_cast<uint32_t>(first_));
  for (int length = 4; length <= 16; ++length) {
    scene_.Isolate(third_);
    scene_.Run(std::chrono::seconds(length));
    scene_.Heal();
    const SimTime end = scene_.scheduler().now() + std::chrono::seconds(4);
    while (scene_.scheduler().now() < end) {
      ASSERT_TRUE(scene_.node(other_).node().channels().LivingPeers().contains(master)) << length << " s";
      ASSERT_EQ(NamedBy(other_), first_) << length << " s";
      scene_.Run(kClientTimeout / 4);
    }
    scene_.Run(kGossipTime);
  }
}

TEST_F(SentinelScenarioTest, TheFirstRepliesAfterARestartListASlowSentinel) {
  scene_.node(other_).Kill();
  NamedBy(third_);
  scene_.Start(other_);
  AddBoard(other_);
  scene_.Run(kGossipTime);
  Delay(third_, other_);
  EXPECT_EQ(RolesAt(third_, kClientTimeout).sentinels.size(), 3U);
  EXPECT_EQ(RolesAt(other_, kChannelTimeout).sentinels.size(), 3U);
}

TEST_F(SentinelScenarioTest, AFormerMasterWaitsForASlowMajority) {
  scene_.Isolate(first_);
  scene_.Run(kGossipTime);
  const int successor = NamedBy(other_);
  scene_.Heal();
  scene_.Run(kGossipTime);
  Delay(other_, first_);
  Delay(third_, first_);
  EXPECT_EQ(NamedBy(first_), successor);
}

}  // namespace henge::sim::sentinel_test
