// Four real nodes move data while a client reads and writes: one of them leaves (P19, P25), or N changes (P58, P59).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "henge/admin.h"
#include "henge/client.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace henged_moves_test {

using std::chrono::seconds;

constexpr int kKeys = 200;
// Each read then sees the last write.
const CallOptions kStrict = {.quorum = Quorum::Default().Strict()};

class HengedMovesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.StartAll());
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(cluster_.AwaitState(i, 2));
  }

  // Reads and rewrites the next key.
  void Work(Client& client) {
    const size_t at = next_++ % kKeys;
    const std::string key = "key" + std::to_string(at);
    const auto read = client.Get(key, kStrict);
    ASSERT_TRUE(read.ok()) << key << ": " << read.status();
    if (!values_[at].empty()) {
      ASSERT_EQ(read->values, std::vector{values_[at]}) << key;
    }
    const std::string value = "v" + std::to_string(next_);
    const WriteResult written = client.Put(key, value, read->context, kStrict);
    ASSERT_TRUE(written.ok()) << key << ": " << written.status;
    values_[at] = value;
  }

  // Stages the number of copies, and commits its plan.
  void BeginReplicaChange(uint32_t replicas) {
    const std::string& endpoint = cluster_.client_address(0);
    const auto staged =
        ChangeTopology(endpoint, {.action = TopologyOrder::Action::kSetReplicas, .replicas = replicas}, seconds(10));
    ASSERT_TRUE(staged.ok()) << staged.status();
    const auto plan = GetPlan(endpoint, seconds(10));
    ASSERT_TRUE(plan.ok()) << plan.status();
    ASSERT_EQ(plan->replicas, replicas);
    const auto begun = ChangeTopology(
        endpoint, {.action = TopologyOrder::Action::kCommit, .planned = plan->state_version}, seconds(10));
    ASSERT_TRUE(begun.ok()) << begun.status();
  }

  void WorkUntilKeysHave(uint32_t replicas, Client& client) {
    const auto has_ended = [&] {
      Work(client);
      const auto now = GetPlan(cluster_.client_address(0), seconds(10));
      return HasFatalFailure() || (now.ok() && now->refusal.empty() && now->other_replicas.empty());
    };
    ASSERT_TRUE(HengedCluster::AwaitTrue(has_ended));
    const auto explained = ExplainKey(cluster_.client_address(0), "default", "key0", seconds(10));
    ASSERT_TRUE(explained.ok()) << explained.status();
    EXPECT_EQ(explained->owners.size(), replicas);
  }

  HengedCluster cluster_{4};
  std::vector<std::string> values_ = std::vector<std::string>(kKeys);
  size_t next_ = 0;
};

TEST_F(HengedMovesTest, P19ANodeLeavesUnderLoad) {
  auto client = Client::Connect(cluster_.client_address(0));
  ASSERT_TRUE(client.ok()) << client.status();
  for (int i = 0; i < kKeys; ++i) ASSERT_NO_FATAL_FAILURE(Work(*client));

  const std::string& endpoint = cluster_.client_address(1);
  const auto leave = ChangeTopology(endpoint, {.action = TopologyOrder::Action::kLeave, .name = "n4"}, seconds(10));
  ASSERT_TRUE(leave.ok()) << leave.status();
  const auto plan = GetPlan(endpoint, seconds(10));
  ASSERT_TRUE(plan.ok()) << plan.status();
  ASSERT_EQ(plan->members.size(), 4u);
  EXPECT_EQ(plan->members[3].owned_after, 0u);
  const auto outdated = ChangeTopology(
      endpoint, {.action = TopologyOrder::Action::kCommit, .planned = plan->state_version - 1}, seconds(10));
  EXPECT_TRUE(absl::IsAborted(outdated.status())) << outdated.status();
  const auto begun =
      ChangeTopology(endpoint, {.action = TopologyOrder::Action::kCommit, .planned = plan->state_version}, seconds(10));
  ASSERT_TRUE(begun.ok()) << begun.status();

  const auto left = [&] {
    Work(*client);
    const auto now = GetPlan(endpoint, seconds(10));
    return HasFatalFailure() || (now.ok() && now->members.size() == 3);
  };
  ASSERT_TRUE(HengedCluster::AwaitTrue(left));
  ASSERT_FALSE(HasFatalFailure());
  cluster_.process(3).Kill();
  for (int i = 0; i < 2 * kKeys; ++i) ASSERT_NO_FATAL_FAILURE(Work(*client));
}

TEST_F(HengedMovesTest, P58TheNumberOfCopiesRisesAndFallsWhileANodeIsKilled) {
  auto client = Client::Connect(cluster_.client_address(0));
  ASSERT_TRUE(client.ok()) << client.status();
  for (int i = 0; i < kKeys; ++i) ASSERT_NO_FATAL_FAILURE(Work(*client));
  for (const uint32_t replicas : {4U, 3U}) {
    ASSERT_NO_FATAL_FAILURE(BeginReplicaChange(replicas));
    cluster_.process(3).Kill();
    for (int i = 0; i < kKeys / 4; ++i) ASSERT_NO_FATAL_FAILURE(Work(*client));
    ASSERT_TRUE(cluster_.Start(3)) << "its setting is still that of the first start";
    ASSERT_NO_FATAL_FAILURE(WorkUntilKeysHave(replicas, *client));
  }
  for (int i = 0; i < kKeys; ++i) ASSERT_NO_FATAL_FAILURE(Work(*client));
}

}  // namespace henged_moves_test
}  // namespace henge::chaos
