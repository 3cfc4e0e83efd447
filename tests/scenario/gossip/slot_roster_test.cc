// Tests the members' copies of the slot roster (which node answers KEYS and SCAN for which slots), through restarts and
// broken links.
#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <set>

#include "coordinator/channels/roster_keeper.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim::slot_roster_test {

constexpr Duration kGossipTime = std::chrono::seconds(20);

class SlotRosterScenarioTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (int number = 1; number <= scene_.size(); ++number) AddKeeper(number);
    scene_.Run(kGossipTime);
    AnnounceAt(1);
    ExpectListers(all_);
  }

  void AddKeeper(int number) {
    Node& node = scene_.node(number).node();
    const RosterKeeper::Host host{node.self(), keepers_.size(), [] { return true; }, [] {}};
    present_[number] = &keepers_.emplace_back(host, node.channels(), node.executor(0));
    all_.insert(node.self());
  }

  // Has node `number` write `roster` to `members`, or read their copies if no roster is given.
  PortRuns ExchangeAt(int number, const std::set<MemberId>& members, const std::optional<SlotRoster>& roster = {}) {
    runs_.clear();
    scene_.node(number).node().executor(0).Post([this, number, members, roster] {
      const auto done = [this](const RosterKeeper::Census& census) { runs_ = census.runs; };
      if (!roster.has_value()) return present_.at(number)->Read(members, done);
      present_.at(number)->Write(*roster, members, done);
    });
    EXPECT_TRUE(scene_.Until([this] { return !runs_.empty(); }, kGossipTime));
    return runs_;
  }

  void AnnounceAt(int number) {
    const PortRuns runs = ExchangeAt(number, all_);
    SlotsOfMembers map;
    std::set<MemberId> reached;
    for (const auto& [member, run] : runs) {
      for (size_t slot = reached.size(); slot < kPartitionCount; slot += runs.size()) map[member].set(slot);
      reached.insert(member);
    }
    SlotRoster roster = present_.at(number)->roster();
    roster.Announce(map, runs);
    ExchangeAt(number, reached, roster);
  }

  void ExpectListers(const std::set<MemberId>& expected) {
    std::set<MemberId> listers;
    SlotSet slots;
    for (int number = scene_.size(); number >= 1; --number) {
      const PortRuns runs = ExchangeAt(number, all_);
      const MemberId self = scene_.node(number).node().self();
      const SlotSet own = ShareOfLister(present_.at(number)->roster().Listers(runs), self).slots;
      if (own.any()) listers.insert(self);
      EXPECT_TRUE((slots & own).none());
      slots |= own;
    }
    EXPECT_TRUE(slots.all());
    EXPECT_TRUE(listers == expected);
  }

  std::deque<RosterKeeper> keepers_;
  std::map<int, RosterKeeper*> present_;
  std::set<MemberId> all_;
  PortRuns runs_;
  Scene scene_{{.nodes = 3}};
};

TEST_F(SlotRosterScenarioTest, ANodeListsNothingAfterARestartThatNoClientHasSeen) {
  scene_.node(3).Kill();
  scene_.Run(kGossipTime);
  scene_.Start(3);
  AddKeeper(3);
  scene_.Run(kGossipTime);
  ExpectListers({MemberId(1), MemberId(2)});
  AnnounceAt(3);
  ExpectListers({MemberId(1), MemberId(2)});
}

TEST_F(SlotRosterScenarioTest, OneSavedCopyOutlastsARestartOfAllNodes) {
  scene_.node(3).Kill();
  scene_.Run(kGossipTime);
  AnnounceAt(1);
  const auto saved = present_.at(2)->Save();
  for (const int number : {1, 2}) scene_.node(number).Kill();
  scene_.Run(kGossipTime);
  for (const int number : {1, 2, 3}) {
    scene_.Start(number);
    AddKeeper(number);
  }
  present_.at(2)->Restore(saved);
  scene_.Run(kGossipTime);
  ExpectListers({MemberId(1), MemberId(2)});
}

TEST_F(SlotRosterScenarioTest, TheLargerSideOfANetworkPartitionKeepsItsListers) {
  scene_.Isolate(3);
  scene_.Run(kGossipTime);
  AnnounceAt(1);
  AnnounceAt(3);
  scene_.Heal();
  scene_.Run(kGossipTime);
  ExpectListers({MemberId(1), MemberId(2)});
}

}  // namespace henge::sim::slot_roster_test
