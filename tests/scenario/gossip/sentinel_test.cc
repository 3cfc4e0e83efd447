// The master that the members name to Sentinel's clients, through restarts and broken links.
#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <map>
#include <optional>

#include "coordinator/channels/sentinel_board.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim::sentinel_test {

constexpr Duration kGossipTime = std::chrono::seconds(20);

class SentinelScenarioTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (int number = 1; number <= scene_.size(); ++number) AddBoard(number);
    scene_.Run(kGossipTime);
    ASSERT_GE(scene_.node(1).node().ring()->state().level, kLevelOfTablets);
    first_ = NamedBy(1);
    other_ = first_ % scene_.size() + 1;
  }

  // Each member claims to serve, as one does that serves alone.
  void AddBoard(int number) {
    Node& node = scene_.node(number).node();
    const SentinelBoard::Host host{
        .self = node.self(),
        .address = absl::StrCat("n", number, ":6379"),
        .ring = [&node] { return node.ring(); },
        .serves = [] { return true; },
        .reaches = [&node](MemberId member) { return node.gossip().liveness()->Of(member) == Liveness::kAlive; },
        .on_question = [](bool, const std::string&) {}};
    present_[number] = &boards_.emplace_back(host, node.channels(), node.executor(0));
  }

  int NamedBy(int number) {
    roles_.reset();
    scene_.node(number).node().executor(0).Post(
        [this, number] { present_.at(number)->Find({}, [this](const SentinelRoles& roles) { roles_ = roles; }); });
    EXPECT_TRUE(scene_.Until([this] { return roles_.has_value(); }, kGossipTime));
    return static_cast<int>(roles_.value_or(SentinelRoles{}).master.member.value());
  }

  void ExpectAllName(int master) {
    for (int number = 1; number <= scene_.size(); ++number) EXPECT_EQ(NamedBy(number), master) << "at " << number;
  }

  std::deque<SentinelBoard> boards_;
  std::map<int, SentinelBoard*> present_;
  std::optional<SentinelRoles> roles_;
  Scene scene_{{.nodes = 3}};
  int first_ = 0;
  int other_ = 0;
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

}  // namespace henge::sim::sentinel_test
