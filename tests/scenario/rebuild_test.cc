// P15: what strict requests see after a rebuild without one owner, and the report of partitions that no owner had
// whole.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/model/ring/bucket_changes.h"
#include "membership/state/bucket_order.h"
#include "membership/topology/lost_member.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace rebuild_test {

using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

uint64_t Gauge(Scene& s, int node, const std::string& name) {
  std::optional<uint64_t> value;
  s.node(node).node().CollectFigures([&](const NodeFigures& all) { value = all.figures.Of(name); });
  EXPECT_TRUE(s.Until([&] { return value.has_value(); }, seconds(1)));
  return value.value_or(0);
}

// Of each running node.
std::vector<uint64_t> Lost(Scene& s) {
  std::vector<uint64_t> lost;
  for (int node = 1; node <= s.size(); ++node) {
    if (s.node(node).running()) lost.push_back(Gauge(s, node, "henge_partitions_lost"));
  }
  return lost;
}

void Wipe(Scene& s, int node) {
  s.node(node).Kill();
  s.node(node).Wipe();
}

void Restart(Scene& s, int node) {
  s.node(node).Kill();
  s.Start(node);
}

// A new store learns only after some time that it stands in the place of another one.
void AwaitRebuilds(Scene& s) {
  s.Run(seconds(3));
  ASSERT_TRUE(s.Until([&] { return s.Settled(); }, minutes(1)));
}

// Leaves the only copy of "k" on its first owner, which is down. The second owner has rebuilt from the third.
std::vector<int> RebuildWithoutTheOnlyCopy(Scene& s) {
  const std::vector<int> o = s.Owners("k");
  EXPECT_TRUE(s.Change(1, *ChangeOf({.action = BucketOrder::Action::kCreate, .name = "stock", .mode = "strict"})).ok());
  s.Run(seconds(1));
  s.node(o[2]).Kill();
  EXPECT_TRUE(s.Put(o[0], "k", "v", {.strict = true}).status.ok());
  s.node(o[0]).Kill();
  Wipe(s, o[1]);
  s.Start(o[1]);
  s.Start(o[2]);
  AwaitRebuilds(s);
  return o;
}

void ExpectRefusal(const absl::Status& status, int awaited) {
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr("henge cluster remove n" + std::to_string(awaited)));
}

TEST(RebuildTest, P15StrictRequestsWaitForTheOwnerThatWasDown) {
  Scene s({.nodes = 3, .shards = 2});
  const std::vector<int> o = RebuildWithoutTheOnlyCopy(s);
  EXPECT_EQ(Gauge(s, o[1], "henge_partitions_unconfirmed"), uint64_t{kPartitionCount});
  EXPECT_EQ(Gauge(s, o[1], "henge_aae_recovering_partitions"), 0u);
  for (int node : {o[1], o[2]}) {
    ExpectRefusal(s.Get(node, "k", {.strict = true}).status, o[0]);
    ExpectRefusal(s.Delete(node, "k", {.strict = true}).status, o[0]);
    ClientRequest create = s.RequestOf(ClientOp::kPut, "k", "other", {.strict = true});
    create.if_unchanged = true;
    create.patient = true;
    ExpectRefusal(s.Call(node, create, seconds(4)).status, o[0]);
    ExpectRefusal(s.Scan(node, {.strict = true}).status(), o[0]);
    ExpectRefusal(s.Scan(node, {.bucket = "stock"}).status(), o[0]);
    EXPECT_TRUE(absl::IsNotFound(s.Get(node, "k").status)) << "sloppy reads go on";
  }
  EXPECT_TRUE(s.Put(o[1], "other", "v", {.strict = true}).status.ok()) << "writes count";
  s.Start(o[0]);
  ASSERT_TRUE(s.Until([&] { return s.node(o[1]).node().unsure().empty(); }, seconds(10)));
  s.node(o[0]).Kill();
  EXPECT_THAT(s.Get(o[2], "k", {.strict = true}).values, ElementsAre("v"));
  EXPECT_THAT(Lost(s), Each(0u));
  EXPECT_THAT(s.Troubles(), IsEmpty());
}

TEST(RebuildTest, P15TheWaitOutlastsARestartAndEndsWithTheRemovalOfTheOwner) {
  Scene s({.nodes = 5});
  const std::vector<int> o = RebuildWithoutTheOnlyCopy(s);
  s.Run(seconds(5));
  s.node(o[2]).Kill();
  Restart(s, o[1]);
  EXPECT_TRUE(absl::IsNotFound(s.Get(o[1], "k", {.quorum = 1}).status)) << "it is not recovering again";
  s.Start(o[2]);
  s.Run(seconds(1));
  ExpectRefusal(s.Get(o[1], "k", {.strict = true}).status, o[0]);
  ASSERT_TRUE(s.Change(o[2], RemoveLost(s.node(o[0]).name())).ok());
  ASSERT_TRUE(s.Until([&] { return s.node(o[1]).node().ring()->state().members.size() == 4; }, seconds(5)));
  EXPECT_TRUE(absl::IsNotFound(s.Get(o[1], "k", {.strict = true}).status));
  s.Run(seconds(1));
  EXPECT_EQ(Gauge(s, o[1], "henge_partitions_unconfirmed"), 0u);
  EXPECT_THAT(s.Troubles(), IsEmpty());
}

LossAcknowledgement Acknowledge(Scene& s, int node) {
  std::optional<LossAcknowledgement> result;
  s.node(node).node().executor(0).Post([&] {
    s.node(node).node().losses().AcknowledgeEverywhere(seconds(1), [&](LossAcknowledgement end) { result = end; });
  });
  EXPECT_TRUE(s.Until([&] { return result.has_value(); }, seconds(2)));
  return result.value_or(LossAcknowledgement());
}

// How many partitions have no other owners than `nodes`, and `holder` among them.
uint64_t OnlyOn(const Scene& s, const std::vector<int>& nodes, int holder) {
  const auto listed = [&nodes](MemberId owner) { return std::count(nodes.begin(), nodes.end(), owner.value()) > 0; };
  const std::vector<PreferenceList>& lists = s.ring().state().owners;
  return std::count_if(lists.begin(), lists.end(), [&](const PreferenceList& owners) {
    return std::all_of(owners.begin(), owners.end(), listed) &&
           std::count(owners.begin(), owners.end(), MemberId(holder)) > 0;
  });
}

TEST(LossTest, APartitionWhoseOwnersAllLostTheirDisksIsReportedUntilThatIsAcknowledged) {
  Scene s({.nodes = 5, .shards = 2, .replicas = 2});
  const std::vector<int> o = s.Owners("k");
  std::vector<uint64_t> expected;
  for (int node = 1; node <= 5; ++node) expected.push_back(OnlyOn(s, o, node));
  for (int node : o) Wipe(s, node);
  for (int node : o) s.Start(node);
  AwaitRebuilds(s);
  EXPECT_EQ(Lost(s), expected);
  EXPECT_GE(s.Count("PartitionsLost"), 2);

  Restart(s, o[0]);
  Wipe(s, o[1]);
  s.Start(o[1]);
  AwaitRebuilds(s);
  EXPECT_EQ(Lost(s), expected) << "the report outlasts a restart, and goes with the copy to a new disk";

  s.node(o[1]).Kill();
  const LossAcknowledgement first = Acknowledge(s, s.Others("k")[0]);
  EXPECT_EQ(first.partitions.size(), expected[o[0] - 1]);
  EXPECT_EQ(first.members[o[0] - 1].partitions, expected[o[0] - 1]);
  EXPECT_FALSE(first.members[o[1] - 1].status.ok());
  s.node(o[0]).PowerLoss();
  for (int node : o) s.Start(node);
  s.Run(seconds(1));
  expected[o[0] - 1] = 0;
  EXPECT_EQ(Lost(s), expected) << "the member that was down has not heard of it";
  EXPECT_EQ(Acknowledge(s, o[1]).partitions.size(), expected[o[1] - 1]);
  EXPECT_THAT(Lost(s), Each(0u));
  EXPECT_THAT(s.Troubles("PartitionsLost"), IsEmpty());
}

TEST(LossTest, NothingIsLostWhileTheOwnerThatIsDownMayComeBack) {
  for (const bool comes_back : {true, false}) {
    Scene s({.nodes = 7});
    const std::vector<int> o = s.Owners("k");
    ASSERT_TRUE(s.Put(o[0], "k", "v", {.quorum = 3}).status.ok());
    s.node(o[0]).Kill();
    for (int node : {o[1], o[2]}) Wipe(s, node);
    for (int node : {o[1], o[2]}) s.Start(node);
    AwaitRebuilds(s);
    EXPECT_THAT(Lost(s), Each(0u));
    if (comes_back) {
      s.Start(o[0]);
    } else {
      ASSERT_TRUE(s.Change(o[1], RemoveLost(s.node(o[0]).name())).ok());
    }
    s.Run(seconds(10));
    EXPECT_EQ(Gauge(s, o[1], "henge_partitions_lost"), comes_back ? 0 : OnlyOn(s, o, o[1]));
    EXPECT_EQ(s.Get(o[1], "k", {.strict = true}).values.size(), comes_back ? 1u : 0u);
  }
}

TEST(LossTest, TheRemovalOfTheLastOwnerIsALoss) {
  Scene s({.nodes = 3, .replicas = 1});
  s.node(3).Kill();
  ASSERT_TRUE(s.Change(1, RemoveLost("n3")).ok());
  AwaitRebuilds(s);
  EXPECT_THAT(Lost(s), ElementsAre(OnlyOn(s, {3}, 3), 0u));
}

// Each disk goes in the middle of the slow copies that others make from it.
TEST(LossTest, EachKeyThatHastyReplacementsLoseIsInAReportedPartition) {
  Scene s({.nodes = 3, .background = {.bytes_per_second_max = 200'000}});
  std::vector<std::string> keys;
  for (int i = 0; i < 200; ++i) keys.push_back("k" + std::to_string(i));
  for (const std::string& key : keys) ASSERT_TRUE(s.Put(1, key, std::string(10'000, 'v'), {.quorum = 3}).status.ok());
  for (int node : {1, 2, 3}) {
    Wipe(s, node);
    s.Start(node);
    s.Run(seconds(1));
  }
  AwaitRebuilds(s);
  const std::vector<PartitionId> reported = Acknowledge(s, 1).partitions;
  int missing = 0;
  for (const std::string& key : keys) {
    if (s.Get(1, key, {.quorum = 3}).status.ok()) continue;
    ++missing;
    EXPECT_TRUE(std::binary_search(reported.begin(), reported.end(), PartitionOf(key))) << key;
  }
  EXPECT_GT(missing, 0);
  EXPECT_LT(reported.size(), keys.size() + 1) << "the empty partitions were rebuilt in time";
}

TEST(LossTest, DisksThatAreReplacedOneAfterTheOtherLoseNothing) {
  Scene s({.nodes = 3});
  ASSERT_TRUE(s.Put(1, "k", "v").status.ok());
  for (int node : {1, 2, 3}) {
    Wipe(s, node);
    s.Start(node);
    AwaitRebuilds(s);
  }
  EXPECT_THAT(Lost(s), Each(0u));
  EXPECT_THAT(s.Get(1, "k", {.strict = true}).values, ElementsAre("v"));
  EXPECT_THAT(s.Troubles(), IsEmpty());
}

}  // namespace rebuild_test
}  // namespace henge::sim
