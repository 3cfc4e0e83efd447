// Tests that a replica never vouches for an entry that no majority has stored (T30, T42). A later term may give that
// entry's index to a job, and the replica would then let a retry of the job run although the job has taken effect.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "core/runtime/client_wait.h"
#include "membership/topology/replica_change.h"
#include "membership/topology/topology_changes.h"
#include "tests/sim/cluster/command_client.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace forked_entries_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kNodes = 6;
constexpr Duration kRoundFails = milliseconds(2500);
// A sequencer that has been idle for ten seconds sends an entry without a batch, which puts its partition at rest.
constexpr Duration kJustBeforeRest = milliseconds(9950);

// A history in which one owner, the witness, gets two entries that no other owner has. The others then commit an
// increment without the witness, and its reply is lost. The client's node holds the increment for a retry.
class ForkedEntriesScenario : public ::testing::TestWithParam<uint64_t> {
 protected:
  void SetUp() override {
    scene_.Run(seconds(10));
    const absl::Status created = scene_.Change(1, [](const ClusterState& state) {
      return CreateTypedBucket(state, "strict", BucketPlacement::kSpread, {.mode = BucketMode::kStrict});
    });
    ASSERT_EQ(created, absl::OkStatus());
    scene_.Run(seconds(5));
    ASSERT_TRUE(ChooseKey());
    GiveTheWitnessTwoEntries();
    IncrementWithoutTheWitness();
  }

  // Lets the retry through, and returns the counter once the client has its reply.
  std::string CounterAfterTheRetry() {
    scene_.Heal();
    EXPECT_TRUE(scene_.Until([this] { return has_reply_; }, seconds(60)));
    return Ask(witness_, {"GET", key_});
  }

  void RestartTheOtherOwners() {
    for (const int node : {sequencer_, other_}) {
      scene_.node(node).Kill();
      scene_.Start(node);
      scene_.Run(seconds(2));
    }
  }

  void LeaveOnlyTheWitness() {
    ASSERT_EQ(scene_.Change(1, SetReplicas(1)), absl::OkStatus());
    ASSERT_EQ(scene_.Change(1, CommitPlan(*PlanTopology(State()), /*force=*/true)), absl::OkStatus());
    const auto others_have_left = [this] {
      return !scene_.node(witness_).node().ring()->Holds(PartitionOf(key_), MemberId(sequencer_));
    };
    ASSERT_TRUE(scene_.Until(others_have_left, seconds(50)));
    scene_.Run(milliseconds(500));
  }

 private:
  ClusterState State() { return scene_.node(1).node().ring()->state(); }

  std::string Ask(int node, const CommandWords& words, Duration budget = seconds(5)) {
    const CommandRequest request{.bucket = "strict", .commands = {words}, .budget = budget};
    return AwaitCommands(scene_.scheduler(), scene_.node(node), request).value.text;
  }

  std::string Neighbour() const { return absl::StrCat("{", key_, "}other"); }

  // Finds a key whose only owner at N = 1 is not its present sequencer.
  bool ChooseKey() {
    const Assignment single = PlanTopology(*SetReplicas(1)(State()))->owners;
    for (int number = 0; number < 3000; ++number) {
      key_ = absl::StrCat("k", number);
      const std::vector<int> owners = scene_.Owners(key_);
      sequencer_ = owners[0];
      witness_ = static_cast<int>(single[PartitionOf(key_).value()][0].value());
      if (witness_ != owners[1] && witness_ != owners[2]) continue;
      other_ = witness_ == owners[1] ? owners[2] : owners[1];
      client_ = kNodes;
      while (std::ranges::count(owners, client_) > 0) --client_;
      return true;
    }
    return false;
  }

  void ReachOnlyTheWitness() {
    scene_.Cut(sequencer_, other_);
    scene_.Cut(witness_, sequencer_);
  }

  void GiveTheWitnessTwoEntries() {
    EXPECT_EQ(Ask(sequencer_, {"SET", Neighbour(), "1"}), "OK");
    scene_.Run(kJustBeforeRest);
    ReachOnlyTheWitness();
    scene_.Run(kRoundFails);
    scene_.Heal();
    scene_.Run(milliseconds(500));
    EXPECT_EQ(Ask(sequencer_, {"GET", Neighbour()}), "1");  // A new term hears from all owners.
    ReachOnlyTheWitness();
    EXPECT_NE(Ask(sequencer_, {"SET", Neighbour(), "2"}, milliseconds(50)), "OK");
  }

  void IncrementWithoutTheWitness() {
    scene_.Isolate(witness_);
    scene_.Run(kRoundFails);
    scene_.network().Mend(sequencer_, other_);
    scene_.Run(milliseconds(500));
    EXPECT_EQ(Ask(sequencer_, {"GET", Neighbour()}), "1");  // A new term begins without the witness.
    for (int node = 1; node <= kNodes; ++node) {
      if (node != client_) scene_.Cut(node, client_);
    }
    CommandRequest request{.bucket = "strict", .commands = {{"INCR", key_}}, .budget = seconds(5)};
    request.transaction = true;
    request.wait = std::make_shared<ClientWait>(nullptr, ClientWait::Connection{seconds(60), [] { return false; }});
    auto& node = scene_.node(client_).node();
    node.Serve(*node.door().Admit({"simulated", ""}, std::move(request)),
               [this](const CommandReply&) { has_reply_ = true; });
    scene_.Run(milliseconds(10));
    scene_.Isolate(client_);
    scene_.Run(milliseconds(200));
    EXPECT_EQ(Ask(sequencer_, {"GET", key_}), "1");
    scene_.Heal();
    scene_.Isolate(client_);
    EXPECT_EQ(Ask(sequencer_, {"SET", Neighbour(), "3"}), "OK");  // The witness gets the next entry.
    scene_.Run(milliseconds(500));
    EXPECT_FALSE(has_reply_);
  }

  bool has_reply_ = false;
  Scene scene_{{.seed = GetParam(), .nodes = kNodes}};
  std::string key_;
  int sequencer_ = 0;
  int other_ = 0;
  int witness_ = 0;
  int client_ = 0;
};

TEST_P(ForkedEntriesScenario, T42AnIncrementCountsOnceAfterTheOtherOwnersHaveRestarted) {
  RestartTheOtherOwners();
  EXPECT_EQ(CounterAfterTheRetry(), "1");
}

TEST_P(ForkedEntriesScenario, T42AnIncrementCountsOnceAfterTheOtherOwnersHaveLeft) {
  ASSERT_NO_FATAL_FAILURE(LeaveOnlyTheWitness());
  EXPECT_EQ(CounterAfterTheRetry(), "1");
}

// In some seeds, a repair spreads the witness's first entry in time. In these it doesn't.
INSTANTIATE_TEST_SUITE_P(Seeds, ForkedEntriesScenario, ::testing::Values(2, 4));

}  // namespace forked_entries_test
}  // namespace henge::sim
