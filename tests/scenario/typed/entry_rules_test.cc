// Tests rules for replicating a sequencer's batches of writes (entries) that random faults seldom exercise. Each
// scenario runs once with correct code, and once with a planted bug that breaks its rule.
#include <gtest/gtest.h>

#include <string>

#include "core/model/ring/bucket_changes.h"
#include "tests/sim/cluster/command_client.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace entry_rules_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Scenarios in which three owners hold a key with the value "old", and the first owner is the sequencer. Each scenario
// returns the result of its last read of the key.
class EntryHistory {
 public:
  explicit EntryHistory(PlantedBug planted = PlantedBug::kNone) : scene_({.nodes = 3, .planted = planted}) {
    scene_.Run(seconds(10));
    const absl::Status created = scene_.Change(1, [](const ClusterState& state) {
      return CreateTypedBucket(state, "strict", BucketPlacement::kSpread, {.mode = BucketMode::kStrict});
    });
    EXPECT_EQ(created, absl::OkStatus());
    scene_.Run(seconds(5));
    EXPECT_EQ(Run(a_, {"SET", "k", "old"}), "OK");
    scene_.Run(milliseconds(100));
  }

  std::string ChangeTheMajorityAfterAWrite() {
    scene_.Cut(a_, c_);
    EXPECT_EQ(Run(a_, {"SET", "k", "new"}), "OK");
    scene_.node(b_).Kill();
    scene_.Heal();
    for (const char* value : {"1", "2"}) EXPECT_EQ(Run(a_, {"SET", "{k}other", value}), "OK");
    scene_.node(a_).Kill();
    scene_.Start(b_);
    return Run(c_, {"GET", "k"});
  }

  std::string ElectAnOwnerThatMissedAWrite() {
    scene_.Cut(a_, b_);
    EXPECT_EQ(Run(a_, {"SET", "k", "new"}), "OK");
    scene_.node(a_).Kill();
    return Run(b_, {"GET", "k"});
  }

  std::string BringBackAWriteThatATermHasMissed() {
    scene_.Cut(a_, b_);
    scene_.Cut(c_, a_);
    EXPECT_NE(Run(a_, {"SET", "k", "new"}, milliseconds(50)), "OK");
    scene_.node(a_).Kill();
    scene_.node(c_).Kill();
    scene_.Heal();
    scene_.Start(a_);
    scene_.Run(seconds(1));
    EXPECT_EQ(Run(a_, {"GET", "k"}), "old");
    scene_.node(a_).Kill();
    scene_.Start(c_);
    return Run(b_, {"GET", "k"});
  }

 private:
  std::string Run(int node, const CommandWords& words, Duration budget = seconds(5)) {
    const CommandRequest request{.bucket = "strict", .commands = {words}, .budget = budget};
    return AwaitCommands(scene_.scheduler(), scene_.node(node), request).value.text;
  }

  Scene scene_;
  const int a_ = scene_.Owners("k")[0];
  const int b_ = scene_.Owners("k")[1];
  const int c_ = scene_.Owners("k")[2];
};

TEST(EntryRulesScenario, T41ABatchIsAppliedOnAMajorityBeforeItLeavesTheWindow) {
  EXPECT_EQ(EntryHistory().ChangeTheMajorityAfterAWrite(), "new");
  EXPECT_EQ(EntryHistory(PlantedBug::kUnappliedBatches).ChangeTheMajorityAfterAWrite(), "old");
}

TEST(EntryRulesScenario, T42ATermAdoptsTheNewestEntryOfAMajority) {
  EXPECT_EQ(EntryHistory().ElectAnOwnerThatMissedAWrite(), "new");
  EXPECT_EQ(EntryHistory(PlantedBug::kAdoptOwn).ElectAnOwnerThatMissedAWrite(), "old");
}

TEST(EntryRulesScenario, T42AnOpeningRulesOutTheEntriesThatItHasNotSeen) {
  EXPECT_EQ(EntryHistory().BringBackAWriteThatATermHasMissed(), "old");
  EXPECT_EQ(EntryHistory(PlantedBug::kNoOpening).BringBackAWriteThatATermHasMissed(), "new");
}

}  // namespace entry_rules_test
}  // namespace henge::sim
