// A cluster grows from three nodes to five, shrinks, and grows again on the same data directories (P19). No operator
// plans anything: nodes that join take over their share by themselves, and whoever ends nodes lets them leave first.
#include <signal.h>

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "henge/admin.h"
#include "henge/client.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace henged_volumes_test {

using std::chrono::seconds;
using Action = TopologyOrder::Action;

constexpr int kKeys = 100;
constexpr seconds kAdminTime{10};
// Each read then sees the last write.
const CallOptions kStrict = {.quorum = Quorum::Default().Strict()};

class HengedVolumesTest : public ::testing::Test {
 protected:
  static std::string KeyOf(size_t at) { return "key" + std::to_string(at); }

  void Check(Client& client, size_t at, std::string* context) {
    const auto read = client.Get(KeyOf(at), kStrict);
    ASSERT_TRUE(read.ok()) << KeyOf(at) << ": " << read.status();
    const std::vector<std::string> expected =
        values_[at].empty() ? std::vector<std::string>() : std::vector{values_[at]};
    ASSERT_EQ(read->values, expected) << KeyOf(at);
    *context = read->context;
  }

  // Reads the next key, then rewrites it or, one time in four, deletes it.
  void Work(Client& client) {
    const size_t at = next_++ % kKeys;
    std::string context;
    ASSERT_NO_FATAL_FAILURE(Check(client, at, &context));
    const bool deletes = next_ % 4 == 0 && !values_[at].empty();
    const std::string value = deletes ? "" : "v" + std::to_string(next_);
    const WriteResult written =
        deletes ? client.Delete(KeyOf(at), context, kStrict) : client.Put(KeyOf(at), value, context, kStrict);
    ASSERT_TRUE(written.ok()) << KeyOf(at) << ": " << written.status;
    values_[at] = value;
  }

  // Works until the cluster has so many members, and each of them has its share of the data.
  void WorkUntil(Client& client, size_t members) {
    const auto owns = [](const PlanView::OfMember& member) { return member.owned_before > 0; };
    const auto settled = [&] {
      Work(client);
      const auto plan = GetPlan(cluster_.client_address(0), kAdminTime);
      return HasFatalFailure() || (plan.ok() && plan->refusal.empty() && plan->members.size() == members &&
                                   plan->copies == 0 && std::all_of(plan->members.begin(), plan->members.end(), owns));
    };
    ASSERT_TRUE(HengedCluster::AwaitTrue(settled)) << members;
  }

  void Leave(int i) {
    const std::string& endpoint = cluster_.client_address(0);
    const auto leaving =
        ChangeTopology(endpoint, {.action = Action::kLeave, .name = HengedCluster::NameOf(i)}, kAdminTime);
    ASSERT_TRUE(leaving.ok()) << leaving.status();
  }

  void Commit() {
    const std::string& endpoint = cluster_.client_address(0);
    const auto plan = GetPlan(endpoint, kAdminTime);
    ASSERT_TRUE(plan.ok()) << plan.status();
    const auto begun =
        ChangeTopology(endpoint, {.action = Action::kCommit, .planned = plan->state_version}, kAdminTime);
    ASSERT_TRUE(begun.ok()) << begun.status();
  }

  HengedCluster cluster_{3, {"--auto-commit-joins=yes"}};
  std::vector<std::string> values_ = std::vector<std::string>(kKeys);
  size_t next_ = 0;
};

TEST_F(HengedVolumesTest, ThreeNodesBecomeFiveThreeAndFiveOnTheSameDisks) {
  ASSERT_TRUE(cluster_.StartAll());
  ASSERT_TRUE(cluster_.AwaitState(0, 2));
  auto client = Client::Connect(cluster_.client_address(0));
  ASSERT_TRUE(client.ok()) << client.status();
  for (int i = 0; i < kKeys; ++i) ASSERT_NO_FATAL_FAILURE(Work(*client));
  ASSERT_TRUE(cluster_.Join());
  ASSERT_TRUE(cluster_.Join());
  ASSERT_NO_FATAL_FAILURE(WorkUntil(*client, 5));

  for (int i : {3, 4}) ASSERT_NO_FATAL_FAILURE(Leave(i));
  ASSERT_NO_FATAL_FAILURE(Commit());
  ASSERT_NO_FATAL_FAILURE(WorkUntil(*client, 3));
  for (int i : {3, 4}) {
    cluster_.process(i).Signal(SIGTERM);
    ASSERT_TRUE(cluster_.process(i).AwaitExit().has_value());
  }
  for (int i = 0; i < kKeys; ++i) ASSERT_NO_FATAL_FAILURE(Work(*client));

  for (int i : {3, 4}) ASSERT_TRUE(cluster_.Start(i));
  ASSERT_NO_FATAL_FAILURE(WorkUntil(*client, 5));
  // What the old disks held does not come back.
  for (int i = 0; i < cluster_.size(); ++i) {
    auto through = Client::Connect(cluster_.client_address(i), {.endpoints_only = true});
    ASSERT_TRUE(through.ok()) << through.status();
    std::string context;
    for (size_t at = 0; at < kKeys; ++at) ASSERT_NO_FATAL_FAILURE(Check(*through, at, &context));
  }
}

}  // namespace henged_volumes_test
}  // namespace henge::chaos
